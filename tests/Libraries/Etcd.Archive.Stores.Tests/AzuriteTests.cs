using System.Buffers.Text;
using System.Text.Json;
using Etcd.Archive.Stores.AzureBlob;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Archive.Stores.Tests;

/// <summary>The contract and each kind of credentials on Microsoft's emulator. Tokens come from a mock.</summary>
[SystemTest]
public sealed class AzuriteTests : BucketContract, IClassFixture<SharedServer<Azurite>>, IDisposable
{
    private const string Key = "AZURE_STORAGE_KEY", Sas = "AZURE_STORAGE_SAS_TOKEN", Connection = "AZURE_STORAGE_CONNECTION_STRING";

    private readonly SharedServer<Azurite> _shared;
    private readonly ScriptedHttpServer _issuer;
    private readonly SkippingClock _clock = new(DateTimeOffset.UtcNow);
    private int _expiredTokens;

    public AzuriteTests(SharedServer<Azurite> shared) => (_shared, _issuer) = (shared, new ScriptedHttpServer(Issue));

    protected override int Races => 5;

    public void Dispose() => _issuer.Dispose();

    [Theory]
    [InlineData(Key, $"\"{Azurite.Key}\"\r\n")]
    [InlineData(Sas, "<sas>")]
    [InlineData(Sas, "<url>/archive?<sas>\n")]
    [InlineData(Connection, $"DefaultEndpointsProtocol=https;AccountName={Azurite.Account};AccountKey={Azurite.Key};BlobEndpoint=<url>;")]
    [InlineData(Connection, "blobendpoint=<url>/;\n SharedAccessSignature=?<sas>")]
    public async Task KeyOrSas_AsPeoplePasteIt_Works(string variable, string value)
    {
        value = value.Replace("<sas>", Azurite.Sas("rwdl"), StringComparison.Ordinal)
            .Replace("<url>", (await _shared.GetAsync(Azurite.StartAsync)).Endpoint, StringComparison.Ordinal);
        await UseAsync((variable, value));
        Assert.Empty(_issuer.Requests);
    }

    [Fact]
    public async Task ClientSecret_Always_IsExchangedOnce()
    {
        await UseAsync(("AZURE_TENANT_ID", "tenant"), ("AZURE_CLIENT_ID", "app"), ("AZURE_CLIENT_SECRET", "a+b&c\n"));
        Request request = Assert.Single(_issuer.Requests);
        Assert.Equal(
            ("POST /tenant/oauth2/v2.0/token", "client_credentials", "app", "a+b&c"),
            (request.Line, request.Form["grant_type"], request.Form["client_id"], request.Form["client_secret"]));
    }

    [Fact]
    public async Task FederatedToken_ReplacedByTheKubelet_IsReadAgain()
    {
        using var folder = new TempDirectory();
        using IObjectStore store = await OpenAsync(
            ("AZURE_TENANT_ID", "tenant"), ("AZURE_CLIENT_ID", "app"), ("AZURE_FEDERATED_TOKEN_FILE", folder.Combine("token")));
        foreach (string token in new[] { "first", "second" })
        {
            await File.WriteAllTextAsync(folder.Combine("token"), token + "\n", Token);
            Assert.True(await store.CreateAsync(token, new byte[1], Token));
            Assert.Equal(token, _issuer.Requests.Last().Form["client_assertion"]);
            _clock.Advance(TimeSpan.FromSeconds(3600));
        }
        Assert.Equal("urn:ietf:params:oauth:client-assertion-type:jwt-bearer", _issuer.Requests.Last().Form["client_assertion_type"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("user-assigned")]
    public async Task ManagedIdentity_WhoseFirstTokenHasExpired_GetsAnother(string? client)
    {
        _expiredTokens = 1;
        await UseAsync(("AZURE_CLIENT_ID", client));
        Assert.Equal(2, _issuer.Requests.Count);
        Request request = _issuer.Requests.Last();
        Assert.Equal(
            ("/metadata/identity/oauth2/token", "2018-02-01", "true", client),
            (request.Path, request.Query["api-version"], request.Headers["Metadata"], request.Query["client_id"]));
    }

    [Theory]
    [InlineData(Key, "d3Jvbmc=", "rejects the credentials", Key)]
    [InlineData(Key, RealS3.SecretKey, "is not in base64", "whole access key")]
    [InlineData(Sas, "sv=2019-12-12", "not a complete SAS", "in quotes")]
    [InlineData(Sas, $"sv=2019-12-12&sig={RealS3.SecretKey}", "403", Sas)]
    [InlineData(Connection, "DefaultEndpointsProtocol=https", "has neither AccountKey", "in quotes")]
    [InlineData(Connection, $"AccountKey={RealS3.SecretKey}", "AccountName is not set", "storage account")]
    [InlineData("AZURE_STORAGE_ACCOUNT", "a.blob.invalid", "is not the name", "only the name")]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT", $"https://127.0.0.1/?sig={RealS3.SecretKey}", "is not an http", "write it like")]
    [InlineData("AZURE_CLIENT_SECRET", RealS3.SecretKey, "AZURE_TENANT_ID is not", "set both")]
    [InlineData("REQUESTS_CA_BUNDLE", null, "TLS with https://", "REQUESTS_CA_BUNDLE")]
    public Task Variable_ThatCannotWork_IsExplained(string variable, string? value, string message, string fix) =>
        Failure.AssertAsync(UseAsync((variable, value)), message, fix);

    [Fact]
    public async Task Sas_ExpiredOrReadOnly_SaysSo()
    {
        await Failure.AssertAsync(UseAsync((Sas, Azurite.Sas("rwdl", "2020-01-02T03:04:05Z"))), "expired at 2020-01-02 03:04", "new SAS");
        await Failure.AssertAsync(UseAsync((Sas, Azurite.Sas("rl"))), "denies access", "write and delete");
    }

    [Fact]
    public async Task Calls_MissingContainer_SaySo()
    {
        await NewArchiveAsync();
        using IObjectStore store = ObjectStores.Open("azblob://missing");
        const string Message = "has no container missing", Fix = "az storage container create --name missing";
        await Failure.AssertAsync(store.ListAsync("", Token), Message, Fix);
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), Message, Fix);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), Message, Fix);
    }

    /// <summary>This only reads the settings, and opens no store.</summary>
    [Theory]
    [InlineData("AZURE_STORAGE_SERVICE_ENDPOINT", null, "https://testaccount.blob.core.windows.net")]
    [InlineData(Connection, "AccountName=other;AccountKey=YQ==;EndpointSuffix=cloud.invalid", "https://other.blob.cloud.invalid")]
    public void Endpoint_NotGiven_FollowsFromTheAccount(string variable, string? value, string endpoint)
    {
        CloudEnvironment.Use(_issuer.Endpoint, _issuer.Endpoint, (variable, value));
        Assert.Equal(endpoint, AzureAccount.Read().Endpoint);
    }

    protected override Task<string> NewArchiveAsync() => NewArchiveAsync([(Key, Azurite.Key)]);

    private async Task<string> NewArchiveAsync((string, string?)[] changes)
    {
        Azurite azure = await _shared.GetAsync(Azurite.StartAsync);
        CloudEnvironment.Use(azure.Endpoint, _issuer.Endpoint, [("REQUESTS_CA_BUNDLE", azure.CaFile), .. changes]);
        return $"azblob://{Azurite.Container}/{Guid.NewGuid():N}";
    }

    private async Task<IObjectStore> OpenAsync(params (string, string?)[] changes) =>
        ObjectStores.Open(await NewArchiveAsync(changes), TimeSpan.FromSeconds(30), _clock);

    /// <summary>Makes each of the five requests.</summary>
    private async Task UseAsync(params (string, string?)[] changes)
    {
        using IObjectStore store = await OpenAsync(changes);
        Assert.True(await store.CreateAsync("a", new byte[1], Token));
        Assert.False(await store.CreateAsync("a", new byte[2], Token));
        Assert.Equal(new byte[1], await store.ReadAsync("a", 9, Token));
        await store.DeleteAsync(["a"], Token);
        Assert.Empty(await store.ListAsync("", Token));
    }

    /// <summary>The token is for the requested audience, which Azurite checks. The metadata service writes numbers as strings.</summary>
    private string Issue(Request request)
    {
        static string Encode(object part) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part));

        string aud = request.Query["resource"] ?? request.Form["scope"]![..^"/.default".Length];
        long exp = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + (_expiredTokens-- > 0 ? -1 : 3600);
        string claims = Encode(new { aud, iss = "https://sts.windows.net/tenant/", iat = 1, nbf = 1, exp });
        object lifetime = request.Method == "GET" ? "3599" : 3599;
        return GoogleMock.Json(new { access_token = $"{Encode(new { alg = "RS256", typ = "JWT" })}.{claims}.AA", expires_in = lifetime });
    }
}
