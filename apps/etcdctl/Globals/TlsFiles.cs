using System.Net.Security;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcdctl.Cli;

namespace Etcdctl.Globals;

/// <summary>The certificate files and switches that make up a client's TLS settings.</summary>
internal sealed record TlsFiles(string Cert, string Key, string CaCert, string ServerName, bool IsInsecureTransport, bool SkipsVerification)
{
    /// <summary>Has the password of <see cref="Key"/>, if that is encrypted.</summary>
    public string KeyPasswordFile { get; init; } = "";

    /// <summary>The flags that errors name.</summary>
    public (string Cert, string Key, string CaCert) Flags { get; init; } = ("--cert", "--key", "--cacert");

    /// <summary>Whether endpoints without a scheme get TLS.</summary>
    public bool IsUsed =>
        Cert.Length > 0 || Key.Length > 0 || CaCert.Length > 0 || ServerName.Length > 0 || !IsInsecureTransport || SkipsVerification;

    private FollowedFiles<(PemFile Certificate, PemFile Key), SslStreamCertificateContext> Identity => field ??= new(
        () => (Read(Flags.Cert, Cert), ReadKey()),
        files => KeyPair.Read(files.Certificate, files.Key, new KeyProtection(KeyPasswordFile)).Context);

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
        if (!IsUsed)
            return null;
        if ((Cert.Length > 0) != (Key.Length > 0))
            throw Invocation.BadArguments($"KeyFile and CertFile must both be present[key: {Key}, cert: {Cert}]");
        if (!OpenSslLibrary.IsPresent)
            throw Invocation.BadArguments($"tls: {OpenSslLibrary.Problem}; {OpenSslLibrary.Fix}");
        HomeFolder.Ensure();
        OpenSslLibrary.AcceptLongChains();
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
        };
        if (ServerName.Length > 0)
            options.TargetHost = ServerName;
        try
        {
            if (Cert.Length > 0)
                options.ClientCertificateContext = Identity.Read();
            CertificatePool? trusted =
                CaCert.Length > 0 ? new CertificatePool(CertificateFiles.ReadTrusted(Read(Flags.CaCert, CaCert))) : null;
            options.RemoteCertificateValidationCallback =
                SkipsVerification ? static (_, _, _, _) => true : ServerCertificateCheck.By(trusted);
            return WeakIdentity.Allow(options);
        }
        catch (Exception unusable) when (unusable is UnusableFileException or IOException)
        {
            throw Invocation.BadArguments(unusable.Message);
        }
    }

    /// <summary>Gives a new connection the certificate that the files have now, so that a watch outlives a key.</summary>
    public void FollowCertificate(SslClientAuthenticationOptions options)
    {
        if (Cert.Length == 0)
            return;
        options.ClientCertificateContext = Identity.ReadOrKeep();
        WeakIdentity.Allow(options);
    }

    private PemFile ReadKey() => Os.IsUnix && FileStatus.Read(Key) is null && File.Exists(Path.ChangeExtension(Key, "sealed"))
        ? throw new IOException(
            $"open {Key}: root's key is sealed, and the member on this machine puts it into memory when it starts; "
            + "start it, or run this on another member's machine")
        : Read(Flags.Key, Key);

    private static PemFile Read(string flag, string file)
    {
        if (!Path.IsPathRooted(file) && PathBytes.InWorkingDirectory() is { } notText)
            throw new IOException($"{flag}={file}: {notText}");
        try
        {
            return PemFile.OfClient(flag, file, TextFile.DecodePem(InputLimit.Pem.ReadKeepingPipes(file)));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new IOException(FileProblem.Describe("open", file, problem), problem);
        }
    }
}
