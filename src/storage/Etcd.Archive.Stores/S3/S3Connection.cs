using System.Diagnostics.CodeAnalysis;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.S3;
using Amazon.SecurityToken;
using Etcd.Archive.Stores.Buckets;
using static Etcd.Archive.Stores.Buckets.BucketErrors;
using static Etcd.Archive.Stores.S3.AwsProfile;

namespace Etcd.Archive.Stores.S3;

/// <summary>The SDK's client, set up from AWS's variables and files, and its credentials.</summary>
/// <remarks>The SDK blocks while it reads files, runs a credential process or asks a metadata service. That happens on one thread of its
/// own, at the first call and then once a minute, and requests are signed with the result.</remarks>
internal sealed class S3Connection : IDisposable
{
    /// <summary>Stores without regions expect this one.</summary>
    private const string DefaultRegion = "us-east-1";

    /// <summary>The SDK renews credentials at least five minutes before they expire.</summary>
    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromMinutes(1);

    private readonly CredentialCache<AmazonS3Client> _cache;
    private readonly ResolvedCredentials _credentials = new();
    private DefaultAWSCredentialsIdentityResolver? _chain;
    private HttpClient? _http;
    private AmazonS3Client? _client;

    public S3Connection(TimeProvider clock) => _cache = new(RefreshAsync, clock);

    /// <summary>Null for AWS's own.</summary>
    public Uri? Endpoint { get; private set; }

    public string Region { get; private set; } = DefaultRegion;

    public Task<AmazonS3Client> ClientAsync() => _cache.GetAsync();

    public void Dispose() => _cache.Close(Release);

    private static Uri? FindEndpoint()
    {
        // The SDK takes an empty variable for a URL, and repeats a malformed one with its password.
        bool isEmpty = Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL") is not null;
        string? text = Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL")
            ?? (isEmpty ? null : new AmazonS3Config().ServiceURL);
        return string.IsNullOrEmpty(text) ? null : BucketHttp.ParseEndpoint("AWS_ENDPOINT_URL", text, "https://s3.example.com:9000");
    }

    private async Task<CredentialCache<AmazonS3Client>.Grant> RefreshAsync() => new(
        await Task.Factory.StartNew(Refresh, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default),
        RenewAfter: s_refreshInterval, ValidFor: s_refreshInterval);

    // For roles and web identities the SDK makes these by reflection. A factory registered with it would not get a role's source
    // credentials.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private AmazonS3Client Refresh()
    {
        TrimVariables();
        _client ??= Connect();
        try
        {
            _chain ??= new DefaultAWSCredentialsIdentityResolver();
            _credentials.Current = _chain.ResolveIdentity(_client.Config).GetCredentials();
        }
        catch (Exception error)
        {
            throw CredentialErrors.Explain(error);
        }
        return _client;
    }

    private AmazonS3Client Connect()
    {
        try
        {
            AwsProfile profile = Select();
            Endpoint = FindEndpoint();
            // The client that the SDK makes for a role reads only the first of these.
            if (Variable("AWS_REGION") is null && Variable("AWS_DEFAULT_REGION") is { } fallback)
                Environment.SetEnvironmentVariable("AWS_REGION", fallback);
            Region = Variable("AWS_REGION")
                ?? FallbackRegionFactory.GetRegionEndpoint(includeInstanceMetadata: false)?.SystemName ?? DefaultRegion;
            return new CompatibleS3Client(_credentials, Configure(RegionEndpoint.GetBySystemName(Region), profile));
        }
        catch (Exception error) when (error is not ArchiveException)
        {
            throw Unavailable(
                $"AWS's settings are not valid: {OneLine(error.Message)}", "correct the AWS_ variables, or ~/.aws/config");
        }
    }

    private AmazonS3Config Configure(RegionEndpoint region, AwsProfile profile)
    {
        _http ??= new HttpClient(AwsHttp.Install(profile).NewHandler());
        var config = new AmazonS3Config
        {
            IgnoreConfiguredEndpointUrls = true,
            RegionEndpoint = region,
            HttpClientFactory = new OneHttpClient(_http),
            // The SDK pauses for up to 20 s, and does not repeat a cut body or a conflict.
            MaxErrorRetry = 0,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            BufferSize = 256 * 1024,
            ForcePathStyle = profile.AddressingStyle switch
            {
                null or "auto" => Endpoint is not null,
                "path" => true,
                "virtual" => false,
                _ => throw Unavailable("addressing_style in AWS's config file is not valid", "set it to path, virtual or auto"),
            },
        };
        if (Endpoint is not null)
            (config.ServiceURL, config.AuthenticationRegion) = (Endpoint.AbsoluteUri, Region);
        return config;
    }

    private void Release()
    {
        _client?.Dispose();
        _http?.Dispose();
        _chain?.Dispose();
    }

    private sealed class ResolvedCredentials : AWSCredentials
    {
        public ImmutableCredentials? Current { get; set; }

        public override ImmutableCredentials GetCredentials() => Current!;
    }

    private sealed class OneHttpClient(HttpClient client) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => client;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
