using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Certificates.Verifying;

/// <summary>The authorities that this machine trusts, found where Go looks for them.</summary>
public static class SystemAuthorities
{
    private static readonly string[] s_files =
    [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/pki/tls/cacert.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
    ];

    private static readonly string[] s_folders = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

    private static readonly Lazy<CertificatePool> s_pool = new(Read);

    /// <summary>Read once; on Linux, <c>SSL_CERT_FILE</c> and <c>SSL_CERT_DIR</c> name other places.</summary>
    public static CertificatePool Pool => s_pool.Value;

    /// <summary>Keeps .NET from parsing all authorities of the machine at its first handshake, which takes longer than the rest of a start.
    /// Afterwards .NET's own check trusts no server, so every client of the process needs <see cref="ServerCertificateCheck"/>.</summary>
    /// <remarks>Call it first in <c>Main</c>: the C library's environment is not thread-safe.</remarks>
    public static void HideFromFramework()
    {
        // AWS's SDK asks that address with a client of its own.
        string? credentials = Environment.GetEnvironmentVariable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        if (!Os.IsLinux || credentials?.StartsWith("https:", StringComparison.OrdinalIgnoreCase) == true)
            return;
        foreach (string name in (ReadOnlySpan<string>)["SSL_CERT_FILE", "SSL_CERT_DIR"])
            NativeEnvironment.Set(name, "/dev/null");
    }

    private static CertificatePool Read()
    {
        if (!Os.IsLinux)
        {
            using var machine = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
            using var user = new X509Store(StoreName.Root, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
            return new CertificatePool(machine.Certificates.UnionBy(user.Certificates, static one => one.Thumbprint));
        }
        string? file = Environment.GetEnvironmentVariable("SSL_CERT_FILE"), folders = Environment.GetEnvironmentVariable("SSL_CERT_DIR");
        IEnumerable<string> bundle = (string.IsNullOrEmpty(file) ? s_files : [file]).Where(File.Exists).Take(1);
        IEnumerable<string> others = (string.IsNullOrEmpty(folders) ? s_folders : folders.Split(':')).Where(Directory.Exists)
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*", new EnumerationOptions { IgnoreInaccessible = true }));
        return CertificatePool.FromPem(bundle.Union(others, StringComparer.Ordinal).Select(ReadFile));
    }

    private static string ReadFile(string path)
    {
        try
        {
            return InputLimit.Pem.ReadText(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return ""; // Broken links and files of other users are skipped.
        }
    }
}
