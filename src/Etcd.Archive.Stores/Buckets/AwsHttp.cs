using System.Security.Authentication;
using Amazon;
using Amazon.Runtime;
using Etcd.Cryptography.Certificates;
using Etcd.Networking.Dialling;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>Gives AWS's SDK HTTP clients that treat CAs and proxies like all of our outgoing connections.</summary>
/// <param name="trusted">Null for the CAs of this machine.</param>
internal sealed class AwsHttp(CertificatePool? trusted) : HttpClientFactory
{
    private static readonly string[] s_proxyVariables = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];

    /// <summary>Sets this up for the whole process, because the SDK makes its clients for credentials by itself.</summary>
    /// <exception cref="ArchiveException">The CA bundle cannot be used.</exception>
    public static AwsHttp Install(AwsProfile profile)
    {
        var http = new AwsHttp(ReadBundle(profile));
        if (ObjectStores.SharesProcess)
            return http;
        AWSConfigs.HttpClientFactory = http;
        // The clients for a container's or a machine's role do not come from the factory.
        if (s_proxyVariables.Any(static name => (AwsProfile.Variable(name) ?? AwsProfile.Variable(name.ToLowerInvariant())) is not null))
            HttpClient.DefaultProxy = EnvironmentProxy.ForServices;
        return http;
    }

    public SocketsHttpHandler NewHandler()
    {
        SocketsHttpHandler handler = OutgoingHttp.NewHandler(ServerCertificateCheck.By(trusted, acceptsCommonName: true));
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(5); // The addresses behind a bucket's name change.
        return handler;
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => new(new WebTokenTrimmer(NewHandler()));

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => true;

    /// <summary>AWS's other tools read this setting; its SDK for .NET does not.</summary>
    private static CertificatePool? ReadBundle(AwsProfile profile)
    {
        string? variable = AwsProfile.Variable("AWS_CA_BUNDLE"), path = variable ?? profile.CaBundle;
        try
        {
            return path is null ? null : OutgoingHttp.ReadCas(path);
        }
        catch (AuthenticationException error)
        {
            throw new ArchiveException(
                ArchiveError.Unavailable, $"cannot use {(variable is null ? "ca_bundle" : "AWS_CA_BUNDLE")}={path}: {error.Message}",
                "name a PEM file with the certificate of the server's CA");
        }
    }
}
