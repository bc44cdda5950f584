using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

/// <summary>What real servers do not do on demand.</summary>
public sealed class BucketFaultTests
{
    private const string Url = "s3://archive/etcd";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Create_Always_SendsOnlyWhatCompatibleStoresAccept()
    {
        using ScriptedHttpServer server = Serve(Response(200));
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.Empty(server.Requests);
        await store.CreateAsync("a/b", "abc"u8.ToArray(), Token);
        await store.CreateAsync("a/c", "abc"u8.ToArray(), Token);

        Assert.Equal(
            ["PUT /archive/etcd/.conditional-create", "PUT /archive/etcd/a/b", "PUT /archive/etcd/a/c"],
            server.Requests.Select(static request => request.Line));
        (_, IReadOnlyDictionary<string, string> headers, string body) = server.Requests.Last();
        Assert.Equal(("abc", "3", "*"), (body, headers["Content-Length"], headers["If-None-Match"]));
        Assert.Equal("kAFQmDzST7DWlj99KOF/cg==", headers["Content-MD5"]);
        Assert.Equal("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad", headers["X-Amz-Content-SHA256"]);
        Assert.Contains("x-amz-content-sha256", headers["Authorization"], StringComparison.Ordinal);
        Assert.DoesNotMatch("(?i)checksum|encoding|trailer|traceparent", string.Join(' ', headers.Keys));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(501)]
    public async Task Create_StoreLacksConditions_WritesNoObject(int status)
    {
        using var server = new ScriptedHttpServer(_ => status == 200 ? Response(200) : Error(501, "NotImplemented"));
        AwsEnvironment.Use(server.Endpoint);
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), "does not support conditional creation", "upgrade");
        Assert.All(server.Requests, static request => Assert.True(request.IsProbe));
    }

    [Theory]
    [InlineData(409, 200, true)]
    [InlineData(409, 412, false)]
    [InlineData(500, 200, true)]
    public async Task Create_FirstAttemptFails_TakesTheSecond(int first, int second, bool isCreated)
    {
        using ScriptedHttpServer server = Serve(Error(first, "Any"), Response(second), Response(200));
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.Equal(isCreated, await store.CreateAsync("a", "abc"u8.ToArray(), Token));
        Assert.Equal("abc", server.Requests.ElementAt(2).Body);
    }

    [Fact]
    public async Task Create_ResponseIsLostAndItsOwnObjectHasTheName_HasWon()
    {
        string? creator = null;
        using var server = new ScriptedHttpServer(request =>
        {
            if (request.Line.StartsWith("HEAD", StringComparison.Ordinal))
                return Response(200, headers: $"x-amz-meta-creator: {creator}\r\n");
            if (request.IsProbe || creator is not null)
                return Error(412, "PreconditionFailed");
            creator = request.Headers["x-amz-meta-creator"];
            return "";
        });
        AwsEnvironment.Use(server.Endpoint);
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.True(await store.CreateAsync("a", new byte[1], Token));
        Assert.False(await store.CreateAsync("a", new byte[1], Token));
    }

    [Fact]
    public async Task Create_UploadIsCut_SaysSo()
    {
        using ScriptedHttpServer server = Serve(Response(200));
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[8 << 20], Token), "was cut", "check that the server runs");
    }

    [Theory]
    [InlineData(500, "InternalError", "", "fails: 500 InternalError", "server's log", 3)]
    [InlineData(503, "SlowDown", "", "fails: 503 SlowDown", "server's log", 3)]
    [InlineData(507, "XMinioStorageFull", "", "the bucket archive is full", "--archive-retention", 1)]
    [InlineData(403, "AccessDenied", "", "denies access to s3://archive/etcd", "s3:ListBucket", 1)]
    [InlineData(403, "RequestTimeTooSkewed", "", "clock differs", "timedatectl", 1)]
    [InlineData(400, "ExpiredToken", "", "rejects the session token", "AWS_SESSION_TOKEN", 1)]
    [InlineData(400, "BadDigest", "", "did not reach", "proxy", 1)]
    [InlineData(301, "PermanentRedirect", "x-amz-bucket-region: eu-north-1\r\n", "not in the region us-east-1", "AWS_REGION=eu-north-1", 1)]
    public async Task Create_ServerRejects_ExplainsWithoutItsText(
        int status, string code, string headers, string message, string fix, int attempts)
    {
        using ScriptedHttpServer server = Serve(Error(status, code, RealS3.SecretKey, headers));
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), message, fix);
        Assert.Equal(attempts, server.Requests.Count(static request => !request.IsProbe));
    }

    [Theory]
    [InlineData(Hang)]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nsome" + Hang)]
    public async Task Calls_ServerFallsSilent_EndAtTheLimit(string response)
    {
        using ScriptedHttpServer server = Serve(response);
        using IObjectStore store = ObjectStores.Open(Url, TimeSpan.FromMilliseconds(300));
        // On a slow machine the limit may pass while credentials are read, which has a message of its own.
        await Task.WhenAll(
            Failure.AssertAsync(store.ReadAsync("a", 100, Token), "within 300ms", "AWS_"),
            Failure.AssertAsync(store.ListAsync("", Token), "within 300ms", "AWS_"));
    }

    [Fact]
    public async Task Read_BodyIsCut_NeverReturnsAPart()
    {
        using ScriptedHttpServer server = Serve(Response(200, "whole")[..^1]);
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.ReadAsync("a", 100, Token), "was cut", "check that the server runs");
    }

    [Theory]
    [InlineData(150_000, 150_000)]
    [InlineData(int.MaxValue, 200_000)]
    public async Task Read_ProxyDropsRangeAndLength_ReturnsWhatWasAskedFor(int mostBytes, int expected)
    {
        string body = new('x', 200_000);
        using ScriptedHttpServer server = Serve($"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n30d40\r\n{body}\r\n0\r\n\r\n");
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.Equal(Enumerable.Repeat((byte)'x', expected), await store.ReadAsync("a", mostBytes, Token));
    }

    [Fact]
    public async Task List_SeveralPages_AreJoinedAndSorted()
    {
        using ScriptedHttpServer server = Serve(
            Page("<IsTruncated>true</IsTruncated><NextContinuationToken>more</NextContinuationToken>", "z", ""),
            Page("<IsTruncated>false</IsTruncated>", "b"));
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.Equal(["b", "z"], await store.ListAsync("", Token));
        Assert.Contains("continuation-token=more", server.Requests.Last().Line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, "<html><body>Welcome</body></html>")]
    [InlineData(200, "Welcome")]
    [InlineData(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>")]
    [InlineData(404, "404 page not found")]
    public async Task List_OtherKindOfServer_IsNotAnEmptyArchive(int status, string body)
    {
        using ScriptedHttpServer server = Serve(Response(status, body));
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.ListAsync("", Token), "does not respond as S3 does", "AWS_ENDPOINT_URL");
    }

    [Fact]
    public async Task List_NobodyListens_SaysSo()
    {
        AwsEnvironment.Use($"http://127.0.0.1:{Ports.Next()}");
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.ListAsync("", Token), "Connection refused", "curl -i http://127.0.0.1:");
    }

    [Theory]
    [InlineData("AWS_ENDPOINT_URL", "127.0.0.1:9000", "AWS_ENDPOINT_URL is not")]
    [InlineData("AWS_ENDPOINT_URL", $"http://user:{RealS3.SecretKey}@127.0.0.1:9000", "AWS_ENDPOINT_URL is not")]
    [InlineData("AWS_REGION", "eu west", "settings are not valid")]
    [InlineData("AWS_CA_BUNDLE", "/nonexistent/ca.pem", "cannot use AWS_CA_BUNDLE")]
    public async Task List_MalformedVariable_SaysSo(string name, string value, string message)
    {
        using ScriptedHttpServer server = Serve(Response(200));
        Environment.SetEnvironmentVariable(name, value);
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.ListAsync("", Token), message, "");
    }

    [Fact]
    public async Task List_PrivateAuthority_IsTrustedOnlyByTheBundle()
    {
        using var folder = new TempDirectory();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(folder.Combine("ca.pem"), certificate.ExportCertificatePem(), Token);
        using var server = new ScriptedHttpServer(static _ => Page("<IsTruncated>false</IsTruncated>", "a"), certificate);

        AwsEnvironment.Use(server.Endpoint);
        using IObjectStore without = ObjectStores.Open(Url);
        await Failure.AssertAsync(without.ListAsync("", Token), "TLS with https://", "AWS_CA_BUNDLE");
        AwsEnvironment.Use(server.Endpoint, ("AWS_CA_BUNDLE", folder.Combine("ca.pem")));
        using IObjectStore with = ObjectStores.Open(Url);
        Assert.Equal(["a"], await with.ListAsync("", Token));
    }

    private static string Page(string end, params string[] names) => Response(
        200,
        $"<ListBucketResult>{end}{string.Concat(names.Select(static name => $"<Contents><Key>etcd/{name}</Key></Contents>"))}"
        + "</ListBucketResult>");

    /// <summary>Passes the probe, and sends the responses in turn, the last one for ever.</summary>
    private static ScriptedHttpServer Serve(params string[] responses)
    {
        int sent = -1;
        var server = new ScriptedHttpServer(request => request.IsProbe
            ? Error(412, "PreconditionFailed")
            : responses[Math.Min(Interlocked.Increment(ref sent), responses.Length - 1)]);
        AwsEnvironment.Use(server.Endpoint);
        return server;
    }
}
