using System.Diagnostics.CodeAnalysis;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.S3;
using Amazon.SecurityToken;
using Etcd.Cryptography;
using static Etcd.Archive.Stores.Buckets.AwsProfile;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>The SDK's client, set up from AWS's variables and files, and its credentials.</summary>
/// <remarks>The SDK blocks while it reads files, runs a credential process or asks a metadata service. That happens on one thread of its
/// own, at the first call and then once a minute, and requests are signed with the result.</remarks>
internal sealed class BucketConnection : IDisposable
{
    /// <summary>Stores without regions expect this one.</summary>
    private const string DefaultRegion = "us-east-1";

    /// <summary>The SDK renews credentials at least five minutes before they expire.</summary>
    private const long RefreshMilliseconds = 60_000;

    private readonly Lock _lock = new();
    private readonly ResolvedCredentials _credentials = new();
    private Task<AmazonS3Client>? _refresh;
    private long _nextRefresh;
    private bool _isDisposed;
    private DefaultAWSCredentialsIdentityResolver? _chain;
    private HttpClient? _http;
    private AmazonS3Client? _client;

    /// <summary>Null for AWS's own.</summary>
    public Uri? Endpoint { get; private set; }

    public string Region { get; private set; } = DefaultRegion;

    public Task<AmazonS3Client> ClientAsync()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_refresh is null || _refresh.IsFaulted || (_refresh.IsCompleted && Environment.TickCount64 >= _nextRefresh))
            {
                _nextRefresh = Environment.TickCount64 + RefreshMilliseconds;
                _refresh = Task.Factory.StartNew(Refresh, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            return _refresh;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _ = _refresh?.ContinueWith(_ => Release(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }

    private static ArchiveException Unavailable(string message, string fix) => new(ArchiveError.Unavailable, message, fix);

    private static Uri? FindEndpoint()
    {
        // The SDK takes an empty variable for a URL, and repeats a malformed one with its password.
        bool isEmpty = Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL") is not null;
        string? text = Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL")
            ?? (isEmpty ? null : new AmazonS3Config().ServiceURL);
        if (string.IsNullOrEmpty(text))
            return null;
        return Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", Query: "" }
            && !text.Contains('@', StringComparison.Ordinal)
            ? url
            : throw Unavailable(
                "AWS_ENDPOINT_URL is not an http:// or https:// URL without user name and password",
                "write it like AWS_ENDPOINT_URL=https://s3.example.com:9000");
    }

    // For roles and web identities the SDK makes these by reflection. A factory registered with it would not get a role's source
    // credentials.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private AmazonS3Client Refresh()
    {
        if (!OpenSslLibrary.IsPresent)
            throw Unavailable(OpenSslLibrary.Problem, OpenSslLibrary.Cure);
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
            Region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION")
                ?? FallbackRegionFactory.GetRegionEndpoint(includeInstanceMetadata: false)?.SystemName ?? DefaultRegion;
            return new AmazonS3Client(_credentials, Configure(RegionEndpoint.GetBySystemName(Region), profile));
        }
        catch (Exception error) when (error is not ArchiveException)
        {
            throw Unavailable(
                $"AWS's settings are not valid: {BucketErrors.OneLine(error.Message)}", "correct the AWS_ variables, or ~/.aws/config");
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
