using System.Globalization;
using Etcd.Archive.Forks;
using Etcd.Archive.Stores.Rest;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.GoogleMock;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

/// <summary>What Azure and Google do by their documents, and no emulator does on demand.</summary>
public sealed class CloudFaultTests : IDisposable
{
    private const string Azure = "azblob", Google = "gs";

    private readonly SkippingClock _clock = new(DateTimeOffset.UtcNow);
    private readonly ScriptedHttpServer _bucket, _issuer;
    private Func<Request, string> _respond = static _ => "";
    private Func<string?> _issuerFault = static () => null;
    private string _cloud = "";

    public CloudFaultTests()
    {
        _bucket = new(request => _respond(request)) { MostBodyBytes = int.MaxValue };
        _issuer = new(_ => _issuerFault() ?? Json(new { access_token = $"{_issuer!.Requests.Count}", expires_in = 3600 }));
    }

    public static TheoryData<string> Clouds => [Azure, Google];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Taken => _cloud == Azure ? Reject(409, "BlobAlreadyExists") : Reject(412, "conditionNotMet");

    public void Dispose()
    {
        _bucket.Dispose();
        _issuer.Dispose();
    }

    [Theory, SystemTest]
    [InlineData("se=2031-01-01T00:00:00Z", 2031)]
    [InlineData("se=2031-01-01T00:00:00Z&ske=2030-01-01T00%3A00%3A00Z", 2030)]
    [InlineData("ske=2032-01-01T00:00:00Z&se=2031-01-01T00:00:00Z", 2031)]
    public void Sas_EndsWithItselfOrItsKey_WhicheverIsFirst(string times, int year)
    {
        CloudEnvironment.Use(_bucket.Endpoint, _issuer.Endpoint, ("AZURE_STORAGE_SAS_TOKEN", $"sv=2022-11-02&{times}&sig=a"));
        Assert.Equal(year, Assert.Single(ObjectStores.ListExpiries("azblob://archive")).End?.UtcDateTime.Year);
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task Create_TokenExpiresDuringTheUpload_UploadsAllAgainWithANewOne(string cloud)
    {
        using IObjectStore store = Open(cloud, request =>
            request.IsProbe ? Taken : request.Authorization == "Bearer 1" ? Reject(401, "expired") : Created(request));
        Assert.True(await store.CreateAsync("a", new byte[1 << 20], Token));
        Assert.Equal([0, 1 << 20, 1 << 20], _bucket.Requests.Select(static request => request.Body.AsSpan().Count('\0')));
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task Create_ServerCutsTheUploadOfAnExpiredToken_GetsANewOne(string cloud)
    {
        using IObjectStore store = Open(cloud, request => request.IsProbe ? Taken : Created(request));
        await store.CreateAsync("a", new byte[1], Token);
        _bucket.RespondToHeaders = request => request.Authorization == "Bearer 1" ? Reject(401, "expired") : null;
        Assert.True(await store.CreateAsync("b", new byte[8 << 20], Token));
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task List_IssuerIsDown_UsesTheOldTokenUntilItExpires(string cloud)
    {
        using IObjectStore store = Open(cloud, _ => Listing(null));
        await store.ListAsync("", Token);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _issuerFault = () =>
        {
            asked.TrySetResult();
            return Response(503);
        };
        _clock.Advance(TimeSpan.FromSeconds(1800));
        await store.ListAsync("", Token);
        await asked.Task.WaitAsync(TimeSpan.FromSeconds(30), Token);
        await store.ListAsync("", Token);
        Assert.Equal(2, _issuer.Requests.Count);

        _clock.Advance(TimeSpan.FromSeconds(1780));
        await Failure.AssertAsync(store.ListAsync("", Token), "got no token", "status page");
        int faults = 1;
        _issuerFault = () => faults-- > 0 ? Response(503) : null;
        await store.ListAsync("", Token);
    }

    [Theory, SystemTest]
    [InlineData(Azure, 401, $$"""{"error_description":"{{RealS3.SecretKey}}","error_codes":[7000222]}""", "AADSTS7000222", "AZURE_")]
    [InlineData(Azure, 200, "<html/>", "has no token", "AZURE_STORAGE_KEY")]
    [InlineData(Google, 200, $$"""{"access_token":"a\n{{RealS3.SecretKey}}"}""", "has no token", "GOOGLE_APPLICATION_CREDENTIALS")]
    [InlineData(Google, 404, "", "404 NotFound", "GOOGLE_APPLICATION_CREDENTIALS")]
    public async Task List_IssuerGivesNoToken_SaysSo(string cloud, int status, string body, string message, string fix)
    {
        _issuerFault = () => Response(status, body);
        using IObjectStore store = Open(cloud, _ => Listing(null));
        await Failure.AssertAsync(store.ListAsync("", Token), message, fix);
    }

    [Fact]
    public void Credentials_ForAnotherMachine_NeedTls() =>
        Assert.Throws<ArchiveException>(static () => TokenService.RequireTls(new Uri("http://store.invalid")));

    [Theory, SystemTest]
    [InlineData("s3")]
    [MemberData(nameof(Clouds))]
    public async Task Create_StoreIgnoresTheConditionAtFirstOrLater_WritesNothingMeanwhile(string cloud)
    {
        bool honours = false;
        using IObjectStore store = Open(cloud, request => request.IsProbe && honours ? Taken : Created(request));
        for (int written = 0; written < 2; written++)
        {
            await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), "does not support conditional creation", "proxy");
            Assert.Equal(written, _bucket.Requests.Count(static request => !request.IsProbe));
            honours = true;
            Assert.True(await store.CreateAsync("a", new byte[1], Token));
            honours = false;
            _clock.Advance(TimeSpan.FromSeconds(60));
        }
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task Create_ResponseIsLostAndItsOwnObjectHasTheName_HasWon(string cloud)
    {
        string? stored = null;
        using IObjectStore store = Open(cloud, request =>
        {
            if (request.IsProbe || stored is not null)
                return request.Method is "GET" or "HEAD" ? stored! : Taken;
            stored = cloud == Google
                ? Created(request)
                : Response(200, headers: $"x-ms-meta-creator: {request.Headers["x-ms-meta-creator"]}\r\n");
            return "";
        });
        Assert.True(await store.CreateAsync("a", new byte[1], Token));
        Assert.False(await store.CreateAsync("a", new byte[1], Token));
    }

    [Fact, SystemTest]
    public async Task Create_GoogleAllowsOneWriteASecondToAName_PassesTheProbe()
    {
        double? probedAt = null;
        using IObjectStore store = Open(Google, request =>
        {
            if (request.IsProbe && probedAt is not null)
                return _clock.Seconds - probedAt < 0.95 ? Reject(429, "rateLimitExceeded") : Taken;
            probedAt ??= _clock.Seconds;
            return Created(request);
        });
        Assert.True(await store.CreateAsync("a", new byte[1], Token));
    }

    [Theory, SystemTest]
    [InlineData(Azure, 503, "ServerBusy", "fails: 503 ServerBusy", "status page", 3)]
    [InlineData(Azure, 409, "ContainerBeingDeleted", "has no container", "create", 1)]
    [InlineData(Azure, 403, "AuthorizationPermissionMismatch", "denies access", "Storage Blob Data Contributor", 1)]
    [InlineData(Azure, 401, "InvalidAuthenticationInfo", "rejects the credentials", "tenant", 3)]
    [InlineData(Azure, 400, "Md5Mismatch", "did not reach", "proxy", 1)]
    [InlineData(Azure, 200, "", "does not respond as Azure", "AZURE_", 1)]
    [InlineData(Google, 408, "uploadBrokenConnection", "fails: 408", "status page", 3)]
    [InlineData(Google, 403, "forbidden", "denies access", "roles/storage.objectUser", 1)]
    [InlineData(Google, 412, "orgPolicyConstraintFailed", "policy of the organization", "constraint", 1)]
    [InlineData(Google, 200, "", "does not respond as Google", "HTTPS_PROXY", 1)]
    public async Task Create_ServerRejects_ExplainsWithoutItsText(
        string cloud, int status, string code, string message, string fix, int attempts)
    {
        using IObjectStore store = Open(cloud, request => request.IsProbe ? Taken : Reject(status, code));
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), message, fix);
        Assert.Equal(attempts, _bucket.Requests.Count(static request => !request.IsProbe));
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task List_EmptyPageInTheMiddle_GoesOn(string cloud)
    {
        using IObjectStore store = Open(cloud, request => request.Query[cloud == Azure ? "marker" : "pageToken"] switch
        {
            null => Listing("2!a+/=", ("z", 0, false)),
            "2!a+/=" => Listing("3"),
            _ => Listing(null, ("b", 0, false)),
        });
        Assert.Equal(["b", "z"], await store.ListAsync("", Token));
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task Calls_OtherServerOrCutBody_AreNotAnEmptyArchive(string cloud)
    {
        string response = Response(200, "whole")[..^1];
        using IObjectStore store = Open(cloud, _ => response);
        await Failure.AssertAsync(store.ReadAsync("a", 9, Token), "was cut", "network");
        foreach (string other in new[] { Response(200, "<html/>"), Response(200, "{}"), Listing("endless"), Response(404, "not found") })
        {
            response = other;
            await Failure.AssertAsync(store.ListAsync("", Token), "does not respond as", "check");
        }
        await Failure.AssertAsync(store.ReadAsync("a", 9, Token), "does not respond as", "check");
    }

    [Theory, SystemTest]
    [MemberData(nameof(Clouds))]
    public async Task Versions_DeletedBasesPileUp_AreFound(string cloud)
    {
        (string, int, bool)[] bases = [("b/1", 0, false), ("b/2", 90, false)];
        using IObjectStore store = Open(cloud, request => (request.Query["prefix"], request.Query["include"] ?? request.Query["versions"])
            switch
            {
                (null, _) => Response(206, "a", "x-ms-version-id: 1\r\n"),
                ("etcd/timeline-0002/bases/", "versions" or "true") => Listing(null, bases),
                _ => Listing(null, ("timeline-0001/", 0, false), ("timeline-0002/", 0, false)),
            });
        await store.ReadAsync("a", 1, Token);
        IObjectVersions versions = store.Versions!;
        async Task<(bool, string?)> LookAsync() =>
            (await versions.DoExpireAsync(Token), await versions.FindFirstDeletedAsync("timeline-0002/bases", Token));

        Assert.Equal((true, null), await LookAsync());
        bases = [("b/1", 0, true), ("b/2", 31, true), ("b/3", 90, false)];
        Assert.Equal((true, "b/1"), await LookAsync());
        bases = [("b/1", 0, true), ("b/2", 36, true)];
        Assert.Equal((false, "b/1"), await LookAsync());
        Assert.NotNull(System.Text.Json.Nodes.JsonNode.Parse(versions.Fix[versions.Fix.IndexOf('{')..]));
        Assert.Contains(cloud == Azure ? "Than\":9}" : "Time\":1", versions.FixFor(TimeSpan.FromDays(8)), StringComparison.Ordinal);
    }

    [Theory, SystemTest]
    [InlineData(Azure, 409, "BlobImmutableDueToPolicy")]
    [InlineData(Google, 403, "retentionPolicyNotMet")]
    [InlineData("s3", 409, "ObjectLockedByBucketPolicy")]
    public async Task Lock_OnNewObjects_FailsOnlyADeleteThatIsNeeded(string cloud, int status, string code)
    {
        using IObjectStore store =
            Open(cloud, request => request.IsProbe || request.Method == "DELETE" ? Reject(status, code) : Created(request));
        Task ReplaceBeaconAsync() => Beacon.AdvanceAsync(store, [new Beacon(1, 1).Name], clusterId: 1, Token);

        await ReplaceBeaconAsync();
        await Failure.AssertAsync(store.DeleteAsync(["a"], Token), "protects an object", "--archive-retention");
        (status, code) = (403, "denied");
        await Failure.AssertAsync(ReplaceBeaconAsync(), "denies access", "");
    }

    private IObjectStore Open(string cloud, Func<Request, string> respond)
    {
        (_cloud, _respond) = (cloud, respond);
        AwsEnvironment.Use(_bucket.Endpoint);
        CloudEnvironment.Use(_bucket.Endpoint, _issuer.Endpoint);
        return ObjectStores.Open($"{cloud}://archive/etcd", TimeSpan.FromSeconds(30), _clock);
    }

    private string Reject(int status, string code) => _cloud == Google
        ? Rejection(status, code, RealS3.SecretKey)
        : Error(status, code, RealS3.SecretKey, $"x-ms-error-code: {code}\r\n");

    private string Created(Request upload) =>
        _cloud == Google ? Response(200, upload.Body.Split("\r\n").First(static line => line.StartsWith('{'))) : Response(201);

    private string Listing(string? next, params (string Name, int Day, bool IsDeleted)[] objects)
    {
        static string Time(int day, string format) => DateTime.UnixEpoch.AddDays(day).ToString(format, CultureInfo.InvariantCulture);

        if (_cloud == Google)
        {
            IEnumerable<object> items = objects.Select(static one =>
                new { name = $"etcd/{one.Name}", timeCreated = Time(one.Day, "O"), timeDeleted = one.IsDeleted ? Time(99, "O") : null });
            return Json(new { kind = "storage#objects", nextPageToken = next, items });
        }
        string blobs = string.Concat(objects.Select(static one =>
            $"<Blob><Name>etcd/{one.Name}</Name><VersionId>1</VersionId>"
            + (one.IsDeleted ? "" : "<IsCurrentVersion>true</IsCurrentVersion>")
            + $"<Properties><Creation-Time>{Time(one.Day, "R")}</Creation-Time></Properties></Blob>"));
        // Azure sends a byte order mark.
        return Response(200, $"\xEF\xBB\xBF<EnumerationResults><Blobs>{blobs}</Blobs><NextMarker>{next}</NextMarker></EnumerationResults>");
    }
}
