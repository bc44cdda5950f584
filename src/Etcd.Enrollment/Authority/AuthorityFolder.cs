using System.Text;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
using Etcd.Pki.Pem;

namespace Etcd.Enrollment.Authority;

/// <summary>Reads and writes the folder of <c>--ca-dir</c>, which is <c>ca/</c> of <see cref="ClusterLayout"/>.</summary>
/// <remarks>Several files cannot be replaced at once. So every change first goes to <c>rotation.pem</c>, which counts in their place for as
/// long as it exists. Thread-safe.</remarks>
public static class AuthorityFolder
{
    private const string RotationFile = "rotation.pem", CrossFile = "cross.pem";

    private static readonly Lock s_lock = new();

    /// <summary>The files that have a CA's key, if they exist.</summary>
    public static IEnumerable<string> SecretFiles(string folder) =>
        [ClientPath(folder).Key, PeerPath(folder).Key, KeptPath(folder).Key, Path.Combine(folder, RotationFile)];

    /// <exception cref="PkiException">A file is missing or damaged.</exception>
    public static ClusterAuthority Read(string folder)
    {
        string rotation = Path.Combine(folder, RotationFile);
        try
        {
            lock (s_lock)
            {
                return File.Exists(rotation)
                    ? ClusterAuthority.Parse(InputFile.ReadText(rotation))
                    : new ClusterAuthority(new CaSet(ReadCa(ClientPath(folder)), ReadCa(PeerPath(folder)))) { Bridge = ReadBridge(folder) };
            }
        }
        catch (PkiException error)
        {
            throw new PkiException(
                $"cannot read the CAs in {(File.Exists(rotation) ? rotation : folder)}: {error.Message}",
                $"copy that folder from another member to {folder}, and let the server's user own it");
        }
    }

    /// <summary>After a crash, <see cref="Read"/> gives what was there before, or all of this.</summary>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public static void Write(string folder, ClusterAuthority authority)
    {
        string rotation = Path.Combine(folder, RotationFile);
        lock (s_lock)
        {
            ClusterSetup.CreateFolder(folder, isPrivate: true);
            AtomicFile.Write(rotation, Encoding.ASCII.GetBytes(authority.ToText()), AtomicFile.KeyMode);
            if (authority.Next is not null)
                return;
            WriteCa(ClientPath(folder), authority.Current.Client);
            WriteCa(PeerPath(folder), authority.Current.Peer);
            (string crossSigned, Ca? kept) = authority.Bridge;
            if (crossSigned.Length > 0)
                AtomicFile.Write(Path.Combine(folder, CrossFile), Encoding.ASCII.GetBytes(crossSigned), AtomicFile.PublicMode);
            if (kept is not null)
                WriteCa(KeptPath(folder), kept);
            try
            {
                AtomicFile.RemoveLeftovers(folder);
                if (crossSigned.Length == 0)
                    File.Delete(Path.Combine(folder, CrossFile));
                if (kept is null)
                    Array.ForEach([KeptPath(folder).Certificate, KeptPath(folder).Key], File.Delete);
                File.Delete(rotation);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new PkiException($"remove a file in {folder}: {InputFile.Reason(error)}");
            }
        }
    }

    /// <summary>Completes a <see cref="Write"/> that was interrupted, which would leave an old CA's key behind.</summary>
    /// <param name="stored">What <see cref="Read"/> gives.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    internal static void FinishWrite(string folder, ClusterAuthority stored)
    {
        if (stored.Next is null && File.Exists(Path.Combine(folder, RotationFile)))
            Write(folder, stored);
    }

    private static PairPath ClientPath(string folder) => new(Path.Combine(folder, "ca"));

    private static PairPath PeerPath(string folder) => new(Path.Combine(folder, "peer-ca"));

    private static PairPath KeptPath(string folder) => new(Path.Combine(folder, "kept-ca"));

    private static Bridge ReadBridge(string folder)
    {
        string cross = Path.Combine(folder, CrossFile);
        IReadOnlyList<PemBlock> blocks = PemBlock.ReadAll(File.Exists(cross) ? InputFile.ReadText(cross) : "");
        return new Bridge(
            ClusterAuthority.CheckedCertificates(blocks.Select(static block => PemBlock.Write(block.Label, block.Bytes))),
            File.Exists(KeptPath(folder).Certificate) ? ReadCa(KeptPath(folder)) : null);
    }

    private static Ca ReadCa(PairPath path) => new Ca(ReadPem(path.Certificate), ReadPem(path.Key)).Checked();

    // The last block: OpenSSL puts a curve's parameters before a key.
    private static string ReadPem(string file) => PemBlock.ReadAll(InputFile.ReadText(file)) is [.., var block]
        ? PemBlock.Write(block.Label, block.Bytes)
        : throw new PkiException($"{file} is not in PEM form");

    private static void WriteCa(PairPath path, Ca ca)
    {
        AtomicFile.Write(path.Key, Encoding.ASCII.GetBytes(ca.KeyPem), AtomicFile.KeyMode);
        AtomicFile.Write(path.Certificate, Encoding.ASCII.GetBytes(ca.CertificatePem), AtomicFile.PublicMode);
    }
}
