using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Client;

namespace Etcd.Benchmarks.Load;

/// <summary>Mutual TLS for the driver's connections, with the files that <c>ETCDCTL_CERT</c> and <c>ETCDCTL_KEY</c> name.</summary>
internal static class ClientTls
{
    private static readonly SslStreamCertificateContext? s_identity = Load();

    /// <returns>Null if the variables are not set.</returns>
    public static SslClientAuthenticationOptions? NewOptions() => s_identity is null ? null : new()
    {
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        ClientCertificateContext = s_identity,
        AllowTlsResume = false, // A new process, such as etcdctl, has no session to resume.
        RemoteCertificateValidationCallback = static (_, _, _, _) => true, // The server's certificate is not what is measured.
    };

    public static EtcdClient NewClient(params string[] endpoints) => new(new EtcdClientOptions { Endpoints = endpoints, Tls = NewOptions() });

    public static HttpClient NewHttpClient() => new(new SocketsHttpHandler { UseProxy = false, SslOptions = NewOptions() ?? new() });

    /// <returns>The transport itself if the variables are not set.</returns>
    public static Stream Secure(Stream transport, string host)
    {
        if (NewOptions() is not { } options)
            return transport;
        options.TargetHost = host;
        var secure = new SslStream(transport);
        secure.AuthenticateAsClient(options);
        return secure;
    }

    private static SslStreamCertificateContext? Load()
    {
        if (Environment.GetEnvironmentVariable("ETCDCTL_CERT") is not { } file)
            return null;
        var certificate = X509Certificate2.CreateFromPemFile(file, Environment.GetEnvironmentVariable("ETCDCTL_KEY"));
        return SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
    }
}
