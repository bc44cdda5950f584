using System.Net.Security;
using System.Security.Authentication;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Files;

namespace Etcd.Networking.Dialling;

/// <summary>Sets up HTTP clients so that they treat CAs and proxies as Go and curl do (docs/reference/outgoing-connections.md).</summary>
/// <remarks>.NET's defaults trust only self-signed CAs, fetch missing issuers, and read <c>NO_PROXY</c> differently.</remarks>
public static class OutgoingHttp
{
    /// <summary>Makes a handler for a service other than etcd. It follows no redirect, and keeps no cookie.</summary>
    /// <param name="check">From <see cref="ServerCertificateCheck.By"/>; null to trust the CAs of this machine.</param>
    public static SocketsHttpHandler NewHandler(RemoteCertificateValidationCallback? check = null)
    {
        SslClientAuthenticationOptions tls = ServerCertificateCheck.DefaultOptions();
        tls.RemoteCertificateValidationCallback = check ?? tls.RemoteCertificateValidationCallback;
        return new SocketsHttpHandler
        {
            ConnectCallback = Dialer.Default.OpenAsync,
            Proxy = EnvironmentProxy.ForServices,
            SslOptions = tls,
            AllowAutoRedirect = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
        };
    }

    /// <summary>Reads the certificates to trust from a PEM file, or from the files of a folder.</summary>
    /// <exception cref="AuthenticationException">The path cannot be read, or has no certificate.</exception>
    public static CertificatePool ReadCas(string path, SearchOption depth = SearchOption.TopDirectoryOnly)
    {
        try
        {
            string[] files = Directory.Exists(path) ? Directory.GetFiles(path, "*", depth) : [path];
            var pool = CertificatePool.FromPem(files.Select(static file => TextFile.DecodePem(InputLimit.Pem.Read(file))));
            return pool.IsEmpty ? throw new AuthenticationException($"{path} has no certificate in PEM format") : pool;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new AuthenticationException(unreadable.Message, unreadable);
        }
    }

    /// <summary>Finds out whether a request has failed because of TLS.</summary>
    /// <returns>The cause; null for any other failure.</returns>
    public static string? TlsProblemIn(Exception failure)
    {
        if (TlsAlerts.In(failure) is { } alert)
            return alert;
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is AuthenticationException)
                return cause.GetBaseException().Message;
        }
        return null;
    }
}
