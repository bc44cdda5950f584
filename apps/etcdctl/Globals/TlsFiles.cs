using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Cryptography.Certificates;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;
using Etcd.Pki.Keys;
using Etcdctl.Cli;

namespace Etcdctl.Globals;

/// <summary>The certificate files and switches that make up a client's TLS settings.</summary>
internal sealed record TlsFiles(string Cert, string Key, string CaCert, string ServerName, bool IsInsecureTransport, bool SkipsVerification)
{
    /// <summary>Has the password of <see cref="Key"/>, if that is encrypted.</summary>
    public string KeyPasswordFile { get; init; } = "";

    /// <exception cref="ExitException">A flag is set to an empty name.</exception>
    public static TlsFiles From(FlagSet flags)
    {
        foreach (string name in (ReadOnlySpan<string>)["cert", "key", "cacert"])
        {
            if (flags.IsChanged(name) && flags.Text(name).Length == 0)
                throw Invocation.BadArguments($"empty string is passed to --{name} option");
        }
        // With insecure discovery, certificates need not have the domain's name.
        string serverName = flags.IsOn("insecure-discovery") ? "" : flags.Text("discovery-srv");
        return new TlsFiles(flags.Text("cert"), flags.Text("key"), flags.Text("cacert"), serverName,
            flags.IsOn("insecure-transport"), flags.IsOn("insecure-skip-tls-verify"))
        {
            KeyPasswordFile = flags.Text(KeyProtection.Flag),
        };
    }

    /// <summary>Reads the files.</summary>
    /// <returns>Null: endpoints without a scheme are clear text.</returns>
    /// <exception cref="ExitException">A file is missing or is not a certificate.</exception>
    public SslClientAuthenticationOptions? Load()
    {
        bool hasFiles = Cert.Length > 0 || Key.Length > 0 || CaCert.Length > 0 || ServerName.Length > 0;
        if (!hasFiles && IsInsecureTransport && !SkipsVerification)
            return null;
        if ((Cert.Length > 0) != (Key.Length > 0))
            throw Invocation.BadArguments($"KeyFile and CertFile must both be present[key: {Key}, cert: {Cert}]");
        if (!OpenSslLibrary.IsPresent)
            throw Invocation.BadArguments($"tls: {OpenSslLibrary.Problem}; {OpenSslLibrary.Cure}");
        HomeFolder.Ensure();
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
        };
        if (ServerName.Length > 0)
            options.TargetHost = ServerName;
        if (Cert.Length > 0)
            options.ClientCertificateContext = LoadOwn();
        WeakIdentity.Allow(options);
        CertificatePool? trusted = CaCert.Length > 0 ? new CertificatePool(ReadAll(CaCert)) : null;
        options.RemoteCertificateValidationCallback = SkipsVerification ? static (_, _, _, _) => true : ServerCertificateCheck.By(trusted);
        return options;
    }

    private SslStreamCertificateContext LoadOwn()
    {
        string certificate = ReadText(Cert);
        string key = ReadKey();
        CheckPair(certificate, key);
        try
        {
            return OwnCertificate.FromPem(certificate, key);
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            throw Invocation.BadArguments($"tls: {problem.Message} (cert {Cert}, key {Key})");
        }
    }

    private string ReadKey()
    {
        if (Os.IsUnix && FileStatus.Read(Key) is null && File.Exists(Path.ChangeExtension(Key, "sealed")))
        {
            throw Invocation.BadArguments(
                $"open {Key}: root's key is sealed, and the member on this machine puts it into memory when it starts; "
                + "start it, or run this on another member's machine");
        }
        try
        {
            return new KeyProtection(KeyPasswordFile).Decrypt(ReadText(Key), Key);
        }
        catch (CryptographicException locked)
        {
            throw Invocation.BadArguments($"tls: failed to parse private key: {Key} {locked.Message}");
        }
    }

    private static void CheckPair(string certificate, string key)
    {
        try
        {
            using PrivateKey own = PrivateKeyReader.Read(key);
            using X509Certificate2 leaf = CertificateReader.ReadAll(certificate)[0];
            if (!own.Matches(leaf.PublicKey))
                throw Invocation.BadArguments("tls: private key does not match public key");
        }
        catch (PkiException)
        {
            // Either a kind of key that only .NET reads, or a broken file. .NET reports that below.
        }
    }

    private static X509Certificate2Collection ReadAll(string file)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPem(ReadText(file));
        }
        catch (CryptographicException problem)
        {
            throw Invocation.BadArguments($"x509: {file}: {problem.Message}");
        }
        if (certificates.Count == 0)
            throw Invocation.BadArguments($"x509: {file}: the file has no certificate; --cacert needs one in PEM format (-----BEGIN CERTIFICATE-----)");
        return certificates;
    }

    private static string ReadText(string file)
    {
        try
        {
            return TextFile.DecodePem(File.ReadAllBytes(file));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Invocation.BadArguments(FileProblem.Describe("open", file, problem));
        }
    }
}
