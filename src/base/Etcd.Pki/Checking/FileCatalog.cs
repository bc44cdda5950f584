using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Pki.Cluster;

namespace Etcd.Pki.Checking;

/// <summary>Reads the files to check and sorts them by what they hold, whatever they are called.</summary>
internal sealed class FileCatalog
{
    /// <summary>A folder given by mistake, say the root, must not keep us busy for hours.</summary>
    private const int MostFiles = 1000;

    private const string CopyAgain = "copy the file again, byte for byte";

    private readonly EtcdRole? _givenRole;
    private readonly string? _passwordFile;
    private readonly List<Finding> _findings;

    public FileCatalog(IEnumerable<string> paths, EtcdRole? givenRole, string? passwordFile, List<Finding> findings)
    {
        _givenRole = givenRole;
        _passwordFile = passwordFile;
        _findings = findings;
        foreach (string file in paths.SelectMany(static path => Directory.Exists(path) ? FilesIn(path) : [path]).DistinctBy(FullPathOf))
            Read(file);
    }

    public List<LeafFile> Leaves { get; } = [];

    public List<AuthorityFile> Authorities { get; } = [];

    public List<KeyFile> Keys { get; } = [];

    /// <summary>The paths of the keys that only their member can read.</summary>
    public List<string> SealedKeys { get; } = [];

    private static string FullPathOf(string path) => path.Length == 0 ? "" : Path.GetFullPath(path);

    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Where(static file => Path.GetExtension(file) is ".pem" or ".crt" or ".key" or ".cer" or ".p8")
            .Take(MostFiles)
            .Order(StringComparer.Ordinal);

    private void Read(string path)
    {
        string text;
        try
        {
            text = InputFile.ReadText(path);
        }
        catch (PkiException error)
        {
            _findings.Add(new Finding(
                Severity.Error, path, $"cannot be read: {error.Message}",
                ShellLine.Of($"check the name, and the mode with: ls -l {path:path}")));
            return;
        }
        if (PemItem.DescribeJoined(text) is { } joined)
        {
            _findings.Add(new Finding(Severity.Error, path, joined, PemItem.JoinedFix));
            return;
        }
        IReadOnlyList<PemItem> blocks = PemItem.ReadAll(text);
        if (blocks.Count > 0 && PemItem.DescribeBroken(text) is { } broken)
            _findings.Add(new Finding(Severity.Error, path, $"{broken}, which etcd skips", PemItem.BrokenFix));
        if (blocks.Count == 0)
        {
            _findings.Add(new Finding(
                Severity.Error, path, "is not a PEM file: it has no -----BEGIN …----- block",
                ShellLine.Of($"if it is DER: openssl x509 -inform der -in {path} "
                + $"-out {Path.ChangeExtension(path, ".pem")} # pkey for a key")));
            return;
        }
        using X509Certificate2? first = blocks
            .Select(static block => CertificateFiles.TryLoad(block.Bytes, out X509Certificate2? certificate) ? certificate : null)
            .FirstOrDefault(static certificate => certificate is not null);
        if (first is not null || blocks.Any(static block => block.Label.EndsWith("CERTIFICATE", StringComparison.Ordinal)))
            ReadCertificates(path, text, first);
        if (PrivateKeys.FindIn(blocks) is not null)
            ReadKey(path, text);
        if (KeyProtection.IsSealed(text))
            SealedKeys.Add(path);
    }

    /// <summary>As the server reads a file of trusted CAs, or one with its own certificate.</summary>
    private void ReadCertificates(string path, string text, X509Certificate2? first)
    {
        var file = new PemFile(path, "the file", text);
        try
        {
            if (first is not null && CertificateUsage.IsTrustableAuthority(first))
            {
                Authorities.Add(new AuthorityFile(path, CertificateFiles.ReadTrusted(file)));
                return;
            }
            IReadOnlyList<X509Certificate2> chain = KeyPair.ReadChain(file, file, out UnusableFileException? damage);
            Leaves.Add(new LeafFile(path, chain[0], [.. chain.Skip(1)], _givenRole ?? GuessRole(path)));
            if (damage is not null)
                _findings.Add(new Finding(Severity.Warning, path, "has a damaged certificate after its first", CopyAgain));
        }
        catch (UnusableFileException unusable)
        {
            _findings.Add(unusable.Error == CertificateFiles.Malformed
                ? new Finding(Severity.Error, path, "has a damaged certificate", CopyAgain)
                : new Finding(
                    Severity.Error, path, $"has its certificate under another label; etcd will say \"{unusable.Error}\"",
                    "change the labels of its BEGIN and END lines to CERTIFICATE"));
        }
    }

    private void ReadKey(string path, string text)
    {
        try
        {
            Keys.Add(new KeyFile(path, PrivateKeyReader.Read(new KeyProtection(_passwordFile ?? "").Decrypt(text, path))));
        }
        catch (CryptographicException locked)
        {
            _findings.Add(new Finding(
                Severity.Error, path, "is encrypted and was not opened; Go's etcd and etcdctl never open it", $"it {locked.Message}"));
        }
        catch (PkiException error)
        {
            _findings.Add(
                new Finding(Severity.Error, path, $"has a private key that cannot be used: {error.Message}", error.Fix));
        }
        CheckMode(path);
    }

    private void CheckMode(string path)
    {
        if (!Os.IsUnix)
            return;
        const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
        if ((File.GetUnixFileMode(path) & Others) != UnixFileMode.None)
        {
            _findings.Add(new Finding(
                Severity.Warning, path, "is a private key that every user of this machine can read",
                ShellLine.Of($"chmod 600 {path:path}")));
        }
    }

    // The words that the documents and our own set-up use in file names.
    private static EtcdRole? GuessRole(string path)
    {
        string name = Path.GetFileName(path);
        return name.Contains("peer", StringComparison.OrdinalIgnoreCase) || name.Contains("member", StringComparison.OrdinalIgnoreCase) ? EtcdRole.Peer
            : name.Contains("server", StringComparison.OrdinalIgnoreCase) ? EtcdRole.Server
            : name.Contains("client", StringComparison.OrdinalIgnoreCase) ? EtcdRole.Client
            : null;
    }
}
