using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

/// <summary>CAs, proxies and credentials of the bucket and of the services that issue its credentials.</summary>
public sealed class OutgoingTests : IDisposable
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    private readonly TempDirectory _folder = new();
    private readonly IWebProxy _defaultProxy = HttpClient.DefaultProxy;
    private readonly string? _proxyVariable = Environment.GetEnvironmentVariable("HTTP_PROXY");

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("HTTP_PROXY", _proxyVariable);
        HttpClient.DefaultProxy = _defaultProxy;
        _folder.Dispose();
    }

    [Theory]
    [InlineData("intermediate", "localhost", true)]
    [InlineData("leaf", "localhost", true)]
    [InlineData("intermediate", "other", false)]
    [InlineData("stranger", "localhost", false)]
    public async Task Bundle_WithAnyCertificateOfTheChain_CountsForBucketAndTokenService(string anchor, string name, bool isTrusted)
    {
        using X509Certificate2 root = Issue("root", issuer: null), intermediate = Issue("intermediate", root);
        using X509Certificate2 leaf = Issue(name, intermediate), stranger = Issue("intermediate", root);
        X509Certificate2 trusted = anchor switch { "leaf" => leaf, "stranger" => stranger, _ => intermediate };
        using var server = new ScriptedHttpServer(
            static request => request.Body.Length > 0 ? Response(200, CredentialTests.Granted) : Error(404, "NoSuchKey"), leaf);
        string url = server.Endpoint.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        AwsEnvironment.Use(
            url, ("AWS_ACCESS_KEY_ID", null), ("AWS_ENDPOINT_URL_STS", url), ("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/etcd"),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", Write("token", "token")), ("AWS_CA_BUNDLE", Write("ca", trusted.ExportCertificatePem())));

        await (isTrusted ? ReadAsync() : Failure.AssertAsync(ReadAsync(), "TLS with the service that issues", "AWS_CA_BUNDLE"));
    }

    [Fact]
    public async Task Variables_WithLineBreaks_AreTrimmedOrNamed()
    {
        using var bucket = new ScriptedHttpServer(static _ => Error(404, "NoSuchKey"));
        AwsEnvironment.Use(bucket.Endpoint, ("AWS_ACCESS_KEY_ID", "key\n"), ("AWS_SESSION_TOKEN", " a\r\n"), ("AWS_REGION", "eu-west-1\n"));
        await ReadAsync();
        Assert.Matches("Credential=key/[0-9]+/eu-west-1/", bucket.Requests.Last().Headers["Authorization"]);
        Assert.Equal("a", bucket.Requests.Last().Headers["x-amz-security-token"]);

        AwsEnvironment.Use(bucket.Endpoint, ("AWS_SESSION_TOKEN", "a\nb"));
        await Failure.AssertAsync(ReadAsync(), "AWS_SESSION_TOKEN has a line break", "one line");
    }

    [Fact]
    public async Task Proxy_GetsTheBucketsRequestsWithItsLogin_AndNoneForLoopback()
    {
        using var role = new ScriptedHttpServer(static _ => Response(
            200, """{"AccessKeyId":"role-key","SecretAccessKey":"s","Token":"t","Expiration":"2100-01-01T00:00:00Z"}"""));
        using var proxy = new ScriptedHttpServer(static request => request.Headers.GetValueOrDefault("Proxy-Authorization") == "Basic YTpiQA=="
            ? Error(404, "NoSuchKey")
            : Response(407, headers: "Proxy-Authenticate: Basic\r\n"));
        AwsEnvironment.Use(
            "http://bucket.invalid", ("AWS_ACCESS_KEY_ID", null), ("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.Endpoint),
            ("HTTP_PROXY", $"http://a:b%40@{new Uri(proxy.Endpoint).Authority}\n"), ("NO_PROXY", null), ("no_proxy", null));

        await ReadAsync();

        Assert.NotEmpty(role.Requests);
        Assert.All(proxy.Requests, static request => Assert.Contains("bucket.invalid", request.Line, StringComparison.Ordinal));
    }

    private static async Task ReadAsync()
    {
        using IObjectStore store = ObjectStores.Open("s3://archive");
        Assert.Null(await store.ReadAsync("a", 1, TestContext.Current.CancellationToken));
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (issuer is null)
            return request.CreateSelfSigned(s_now.AddDays(-1), s_now.AddDays(1));
        using X509Certificate2 issued = request.Create(issuer, s_now.AddDays(-1), s_now.AddDays(1), [1]);
        return issued.CopyWithPrivateKey(key);
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(_folder.Combine(name), text);
        return _folder.Combine(name);
    }
}
