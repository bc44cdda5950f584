using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Authority;

/// <summary>Reads and writes the folder of <c>--ca-dir</c>, which is <c>ca/</c> of <see cref="ClusterLayout"/>.</summary>
/// <remarks>Several files cannot be replaced at once. So every change first goes to <c>rotation.pem</c>, which counts in their place for as
/// long as it exists. Thread-safe.</remarks>
internal static class AuthorityFolder
{
    private const string RotationFile = "rotation.pem", CrossFile = "cross.pem", SpareFile = "spare.pem", CompanyFile = "company.pem";

    private static readonly Lock s_lock = new();

    /// <summary>Held by whoever reads or replaces these files.</summary>
    public static Lock Lock => s_lock;

    /// <summary>The files that have a CA's key, if they exist.</summary>
    public static IEnumerable<string> SecretFiles(string folder) =>
        [ClientPath(folder).Key, PeerPath(folder).Key, KeptPath(folder).Key, Path.Combine(folder, RotationFile)];

    /// <exception cref="PkiException">A file is missing or damaged.</exception>
    public static ClusterAuthority Read(string folder, ManagedFiles files)
    {
        string rotation = Path.Combine(folder, RotationFile);
        ThreadRules.AssertMayBlock("reading the CAs"); // A writer holds the lock while it syncs.
        try
        {
            lock (Lock)
                return files.Exists(rotation) ? ClusterAuthority.Parse(files.ReadSecretText(rotation)) : ReadSingleFiles(folder, files);
        }
        catch (PkiException error)
        {
            throw error.IsUnsupportedKey() ? error.About($"the CAs in {folder}") : new PkiException(
                $"cannot read the CAs in {(files.Exists(rotation) ? rotation : folder)}: {error.Message}",
                $"copy that folder from another member to {folder}, and let the server's user own it");
        }
    }

    /// <summary>For requests, which may run on a thread that must not block.</summary>
    /// <exception cref="PkiException">A file is missing or damaged.</exception>
    public static async Task<ClusterAuthority> ReadAsync(string folder, ManagedFiles files)
    {
        await ThreadRules.MoveToPool();
        return Read(folder, files);
    }

    /// <summary>After a crash, <see cref="Read"/> gives what was there before, or all of this.</summary>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public static void Write(string folder, ClusterAuthority authority, ManagedFiles files)
    {
        string rotation = Path.Combine(folder, RotationFile);
        lock (Lock)
        {
            files.CreateFolder(folder, FilePermissions.PrivateDirectory);
            files.WriteSecret(rotation, authority.ToText());
            if (authority.Next is not null)
                return;
            WriteCa(files, ClientPath(folder), authority.Current.Client);
            WriteCa(files, PeerPath(folder), authority.Current.Peer);
            List<string> unused = [];
            (string, string?)[] chains =
            [
                (CrossFile, authority.Bridge.CrossSigned),
                (SpareFile, authority.Bridge.Spare),
                (CompanyFile, authority.Current.Client.Company?.Pem),
            ];
            foreach ((string name, string? chain) in chains)
            {
                if (string.IsNullOrEmpty(chain))
                    unused.Add(Path.Combine(folder, name));
                else
                    files.Write(Path.Combine(folder, name), chain, AtomicFile.PublicMode);
            }
            if (authority.Bridge.Kept is { } kept)
                WriteCa(files, KeptPath(folder), kept);
            else
                unused.AddRange([KeptPath(folder).Certificate, KeptPath(folder).Key]);
            // Stored by sharp.7: the rotation file stays beside the single files of a renamed CA, which is now part of the format.
            if (!authority.Current.Client.IsRenamed)
                unused.Add(rotation);
            files.Clean(folder, [.. unused]);
        }
    }

    /// <summary>Completes a <see cref="Write"/> that was interrupted, which would leave an old CA's key behind.</summary>
    /// <param name="stored">What <see cref="Read"/> gives.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public static void FinishWrite(string folder, ClusterAuthority stored, ManagedFiles files)
    {
        if (stored.Next is null && files.Exists(Path.Combine(folder, RotationFile)) && !IsComplete(folder, stored, files))
            Write(folder, stored, files);
    }

    /// <summary>For a renamed CA, the rotation file stays after a complete <see cref="Write"/>.</summary>
    private static bool IsComplete(string folder, ClusterAuthority stored, ManagedFiles files)
    {
        try
        {
            // Stored by sharp.7: a complete folder that still has its rotation file.
            return stored.Current.Client.IsRenamed && ReadSingleFiles(folder, files) == stored
                && files.Exists(KeptPath(folder).Key) == (stored.Bridge.Kept is not null);
        }
        catch (PkiException)
        {
            return false;
        }
    }

    private static ClusterAuthority ReadSingleFiles(string folder, ManagedFiles files) =>
        new(new CaSet(ReadClientCa(files, folder), ReadCa(files, PeerPath(folder)))) { Bridge = ReadBridge(files, folder) };

    private static PairPath ClientPath(string folder) => new(Path.Combine(folder, "ca"));

    private static PairPath PeerPath(string folder) => new(Path.Combine(folder, "peer-ca"));

    private static PairPath KeptPath(string folder) => new(Path.Combine(folder, "kept-ca"));

    private static Bridge ReadBridge(ManagedFiles files, string folder)
    {
        Ca? kept = files.Exists(KeptPath(folder).Certificate) ? ReadCa(files, KeptPath(folder)) : null;
        return new Bridge(Read(Path.Combine(folder, CrossFile)), kept) { Spare = Read(Path.Combine(folder, SpareFile)) };

        string Read(string file) => ClusterAuthority.CheckedCertificates(
            PemItem.ReadAll(files.Exists(file) ? files.ReadText(file) : "")
                .Select(static block => PemItem.Write(block.Label, block.Bytes)));
    }

    private static Ca ReadClientCa(ManagedFiles files, string folder)
    {
        (Ca ca, string company) = (ReadCa(files, ClientPath(folder)), Path.Combine(folder, CompanyFile));
        return !files.Exists(company) ? ca
            : PemItem.ReadAll(files.ReadText(company)) is [_, ..] chain ? ca.Under(chain)
            : throw new PkiException($"{company} is not in PEM form");
    }

    private static Ca ReadCa(ManagedFiles files, PairPath path) =>
        new Ca(ReadPem(files, path.Certificate), ReadPem(files, path.Key)).Checked();

    // The last block: OpenSSL puts a curve's parameters before a key.
    private static string ReadPem(ManagedFiles files, string file) => PemItem.ReadAll(files.ReadSecretText(file)) is [.., var block]
        ? PemItem.Write(block.Label, block.Bytes)
        : throw new PkiException($"{file} is not in PEM form");

    private static void WriteCa(ManagedFiles files, PairPath path, Ca ca)
    {
        files.WriteSecret(path.Key, ca.KeyPem);
        files.Write(path.Certificate, ca.CertificatePem, AtomicFile.PublicMode);
    }
}
