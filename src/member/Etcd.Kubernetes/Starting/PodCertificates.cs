using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Files;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Kubernetes.Starting;

/// <summary>Writes for a pod with <c>--ca-dir</c> what <c>etcd init</c> and <c>etcd join</c> write on a machine.</summary>
/// <remarks>Methods throw <see cref="PkiException"/> when the disk fails.</remarks>
internal sealed class PodCertificates(IFileSystem disk, string caDirectory, MemberCertificates files, TimeSpan lifetime, TimeProvider clock)
{
    private readonly ManagedFiles _files = new(disk) { Protection = files.Files.Protection };

    /// <returns>Null if the volume has no CAs that can be read.</returns>
    public ClusterAuthority? ReadOwn()
    {
        try
        {
            return AuthorityFolder.Read(caDirectory, _files);
        }
        catch (PkiException failure) when (!failure.IsUnsupportedKey())
        {
            return null;
        }
    }

    /// <summary>Chooses the CAs of a new cluster. It reuses existing ones, because clients already trust them.</summary>
    public ClusterAuthority ChooseCas(ClusterRecord record) => record.Authority ?? ReadOwn() ?? ClusterAuthority.Create(clock);

    /// <summary>Stores these CAs, and has them sign the keys that the volume has, or new ones.</summary>
    public void Use(ClusterAuthority authority) => Write(authority, memberId: 0);

    /// <summary>The keys of an earlier member on this volume are not certified again.</summary>
    public void UseAsNewMember(ClusterAuthority authority, ulong memberId)
    {
        foreach (string path in files.Pairs.SelectMany(static pair => new[] { pair.KeyFile, pair.NextKeyFile }).Where(disk.FileExists))
            disk.DeleteFile(path);
        Write(authority, memberId);
    }

    /// <summary>The member then makes new ones. An operator has no shell in which to delete them.</summary>
    /// <returns>Their paths.</returns>
    public string[] DeleteDamagedKeys()
    {
        string[] damaged = [.. files.Pairs.Select(static pair => pair.KeyFile).Where(disk.FileExists).Where(IsDamaged)];
        foreach (string path in damaged)
            disk.DeleteFile(path);
        return damaged;
    }

    /// <summary>Whether members with the one and members with the other accept each other.</summary>
    public static bool Overlap(ClusterAuthority one, ClusterAuthority other) => one.Trusted.Intersect(other.Trusted).Any();

    private bool IsDamaged(string keyFile)
    {
        _files.ReadBytes(keyFile); // A failure of the disk does not count as damage.
        try
        {
            PrivateKeyReader.Read(_files.ReadSecretText(keyFile)).Dispose();
            return false;
        }
        catch (PkiException failure)
        {
            return !failure.IsUnsupportedKey();
        }
    }

    private void Write(ClusterAuthority authority, ulong memberId)
    {
        ClusterAuthority? own = ReadOwn();
        // They may be the last copy of another cluster's.
        if (own is not null && !Overlap(own, authority))
            disk.Rename(caDirectory, $"{caDirectory}.old-{clock.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}");
        if (own?.ToText() != authority.ToText())
            AuthorityFolder.Write(caDirectory, authority, _files);
        files.Ensure(new CertificateIssuer(authority, lifetime, clock), memberId);
    }
}
