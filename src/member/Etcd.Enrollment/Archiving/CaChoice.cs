using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server.Boot;

namespace Etcd.Enrollment.Archiving;

/// <summary>The CAs of a restored cluster.</summary>
/// <param name="Origin">Tells the operator where they are from, and what is left to do.</param>
internal sealed record RestoredCas(ClusterAuthority Authority, string Origin)
{
    /// <summary>They come from a copy with sealed keys, which must not reach the new disk in plain text.</summary>
    public bool WereSealed { get; init; }
}

/// <summary>Chooses the CAs of a restored cluster. They are its newest whatever the moment, because the clients' files are.</summary>
internal sealed class CaChoice(TimeProvider clock)
{
    private const string NewOnes = "--new-cas, after which every client needs new files";

    /// <summary>The URL of the restored archive, for messages; null for a snapshot.</summary>
    public string? ArchiveUrl { get; init; }

    public bool MakesNew { get; init; }

    /// <summary>Of new CAs; null for the default.</summary>
    public KeySpec? NewType { get; init; }

    /// <summary>A folder with the operator's copy of the CAs; empty for none.</summary>
    public string CopyFolder { get; init; } = "";

    /// <summary>Reads that copy, which may be sealed.</summary>
    public ManagedFiles Files { get; init; } = ManagedFiles.Real;

    /// <summary>The CAs to use if the backup has none.</summary>
    public ClusterAuthority? Spare { get; init; }

    private string CopiedCas => Directory.Exists(Path.Combine(CopyFolder, "ca")) ? Path.Combine(CopyFolder, "ca") : CopyFolder;

    /// <param name="setup">Null if the backup has none.</param>
    /// <exception cref="BootException">There are no CAs that the clients would accept.</exception>
    public RestoredCas Choose(ArchivedSetup? setup)
    {
        if (MakesNew)
            return new(ClusterAuthority.Create(clock, NewType), "new; `etcdctl client add NAME` gives a client its new files");
        RestoredCas kept = CopyFolder.Length > 0 ? FromCopy(CopyFolder, setup) with { WereSealed = IsCopySealed() }
            : setup is { Authority.Length: > 0 }
                ? new(ReadArchived(setup.Authority), "from the archive; clients keep their files")
            : Spare is { } spare ? new(spare, "not in the backup")
            : throw new BootException(
                ArchiveUrl is null ? "a snapshot has no CAs"
                // Stored by sharp.3: the archive of a managed cluster without its set-up.
                : setup is null ? $"{ArchiveUrl} has no CAs: they were deleted, or its cluster was unmanaged or ran an earlier release"
                : $"{ArchiveUrl} has no CAs, because it is not encrypted",
                $"add --ca-from with your copy of a member's ca folder; or {NewOnes}");
        using X509Certificate2 ca = kept.Authority.Trusted[^1].Client.ReadCertificate();
        if (clock.GetUtcNow() is var now && !ca.IsValidAt(now))
        {
            throw new BootException(
                $"the cluster's CA is valid from {ca.Start():u} to {ca.End():u}, and this machine's clock says {now:u}",
                $"set the clock: timedatectl set-ntp true. If it is right, use {NewOnes}");
        }
        if (IssuedList.From(setup?.List ?? []).StolenGeneration != 0)
            return kept with { Origin = "in a rotation for STOLEN keys. Run `etcdctl pki rotate` at once; every client needs new files" };
        return kept.Authority.Next is null ? kept : kept with { Origin = $"{kept.Origin}. Complete their rotation: etcdctl pki rotate" };
    }

    private bool IsCopySealed() =>
        AuthorityFolder.SecretFiles(CopiedCas).Where(Files.Exists).Any(path => KeyProtection.IsSealed(Files.ReadBytes(path)));

    private RestoredCas FromCopy(string folder, ArchivedSetup? setup)
    {
        ClusterAuthority authority = Read(CopiedCas);
        return setup is null ? new(authority, $"from {folder}; the backup cannot confirm that they are its cluster's newest")
            : authority.Trusted.Any(set => setup.CaPin.Span.SequenceEqual(set.Client.Pin) && set.Generation >= setup.PeerCaGeneration)
                ? new(authority, $"from {folder}; clients keep their files")
            : throw new BootException(
                $"{folder} does not have the cluster's last CAs: it is from before a rotation, or from another cluster",
                setup.Authority.Length > 0 ? "leave --ca-from out: the archive has them" : $"use a newer copy; or {NewOnes}");
    }

    private static ClusterAuthority ReadArchived(string text)
    {
        try
        {
            return ClusterAuthority.Parse(text);
        }
        catch (PkiException unusable) when (unusable.IsUnsupportedKey())
        {
            throw new BootException(
                $"this machine cannot use the CAs in the archive: {unusable.Fix}", $"restore it on another; or add {NewOnes}",
                cause: unusable);
        }
    }

    private ClusterAuthority Read(string folder)
    {
        try
        {
            return AuthorityFolder.Read(folder, Files);
        }
        catch (PkiException unreadable) when (!unreadable.IsUnsupportedKey())
        {
            throw new BootException(
                unreadable.Message, "give --ca-from a folder with ca.pem, ca-key.pem, peer-ca.pem and peer-ca-key.pem", cause: unreadable);
        }
    }
}
