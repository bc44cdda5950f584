using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

public sealed class CredentialTests : IDisposable
{
    internal const string Granted = """
        <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>role-key</AccessKeyId><SecretAccessKey>role-secret</SecretAccessKey><SessionToken>role-token</SessionToken>
        <Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
        """;

    private readonly TempDirectory _folder = new();
    private readonly ScriptedHttpServer _bucket = new(static _ => Error(404, "NoSuchKey"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _bucket.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Read_NoCredentialsAtFirst_FailsAndThenFindsThem()
    {
        using IObjectStore store = OpenWithoutKeys();
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), "found no credentials", "AWS_ACCESS_KEY_ID");
        Assert.Empty(_bucket.Requests);
        AwsEnvironment.Use(_bucket.Endpoint);
        Assert.Null(await store.ReadAsync("a", 1, Token));
    }

    [Fact]
    public async Task Read_MissingProfile_NamesIt()
    {
        using IObjectStore store = OpenWithoutKeys(("AWS_PROFILE", "backup"));
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), "no profile \"backup\"", "AWS_PROFILE");
    }

    [Fact]
    public async Task Read_WebIdentity_SignsWithTheRolesCredentials()
    {
        using var tokens = new ScriptedHttpServer(static _ => Response(200, Granted));
        using IObjectStore store = OpenWithWebIdentity(tokens);
        Assert.Null(await store.ReadAsync("a", 1, Token));
        Assert.Null(await store.ReadAsync("b", 1, Token));
        Assert.Contains($"WebIdentityToken={RealS3.SecretKey}", Assert.Single(tokens.Requests).Body.Split('&'));
        Assert.Contains("Credential=role-key/", _bucket.Requests.Last().Headers["Authorization"], StringComparison.Ordinal);
        Assert.Equal("role-token", _bucket.Requests.Last().Headers["x-amz-security-token"]);
    }

    [Fact]
    public async Task Read_WebIdentityIsRejected_SaysSoWithoutTheToken()
    {
        using var tokens = new ScriptedHttpServer(static _ => Response(
            403, $"<ErrorResponse><Error><Code>AccessDenied</Code><Message>{RealS3.SecretKey}</Message></Error></ErrorResponse>"));
        using IObjectStore store = OpenWithWebIdentity(tokens);
        await Failure.AssertAsync(
            store.ReadAsync("a", 1, Token), "does not grant the role for the archive: 403 AccessDenied", "AWS_ROLE_ARN");
    }

    [Fact]
    public async Task Read_TokenServiceGrantsNothing_DoesNotAskForKeys()
    {
        using var tokens = new ScriptedHttpServer(static _ => Response(200, "<Nothing/>"));
        using IObjectStore store = OpenWithWebIdentity(tokens);
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), "gives no credentials", "aws sts get-caller-identity");
    }

    [Fact]
    public async Task Read_TokenServiceHangs_EndsAtTheLimitAndAsksOnce()
    {
        using var answer = new ManualResetEventSlim();
        using var tokens = new ScriptedHttpServer(_ => answer.Wait(Timeout.Infinite) ? Response(200, Granted) : "");
        using IObjectStore store = OpenWithWebIdentity(tokens, TimeSpan.FromMilliseconds(100));
        for (int i = 0; i < 3; i++)
            await Failure.AssertAsync(store.ReadAsync("a", 1, Token), "no credentials for the archive's bucket within 100ms", "role");
        answer.Set();
        Assert.InRange(tokens.Requests.Count, 0, 1);
    }

    private IObjectStore OpenWithWebIdentity(ScriptedHttpServer tokens, TimeSpan? limit = null)
    {
        File.WriteAllText(_folder.Combine("token"), RealS3.SecretKey + "\n");
        UseWithoutKeys(
            ("AWS_WEB_IDENTITY_TOKEN_FILE", _folder.Combine("token")),
            ("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/etcd"),
            ("AWS_ENDPOINT_URL_STS", tokens.Endpoint));
        return ObjectStores.Open("s3://archive", limit ?? TimeSpan.FromMinutes(1));
    }

    private IObjectStore OpenWithoutKeys(params (string, string?)[] changes)
    {
        UseWithoutKeys(changes);
        return ObjectStores.Open("s3://archive");
    }

    private void UseWithoutKeys(params (string, string?)[] changes) =>
        AwsEnvironment.Use(_bucket.Endpoint, [("AWS_ACCESS_KEY_ID", null), ("AWS_SECRET_ACCESS_KEY", null), .. changes]);
}
