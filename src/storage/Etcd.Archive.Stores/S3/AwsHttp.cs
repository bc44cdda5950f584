using Amazon;
using Amazon.Runtime;
using Etcd.Archive.Stores.Buckets;
using Etcd.Certificates.Verifying;
using Etcd.Networking.Dialling;

namespace Etcd.Archive.Stores.S3;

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

    public SocketsHttpHandler NewHandler() => BucketHttp.NewHandler(trusted);

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => new(new WebTokenTrimmer(NewHandler()));

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => true;

    /// <summary>AWS's other tools read this setting; its SDK for .NET does not.</summary>
    private static CertificatePool? ReadBundle(AwsProfile profile) => AwsProfile.Variable("AWS_CA_BUNDLE") is { } path
        ? BucketHttp.ReadCas("AWS_CA_BUNDLE", path)
        : BucketHttp.ReadCas("ca_bundle", profile.CaBundle);
}
