using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.GoogleMock;

namespace Etcd.Archive.Stores.Tests;

/// <summary>Google's credential files. The bucket accepts only the token "granted".</summary>
[SystemTest]
public sealed class GoogleIdentityTests : IDisposable
{
    private const string Variable = "GOOGLE_APPLICATION_CREDENTIALS", Scopes = "https://www.googleapis.com/auth/";
    private const string External = """ "type":"external_account","audience":"//pool","subject_token_type":"jwt" """;

    private readonly TempDirectory _folder = new();
    private readonly GoogleMock _google = new();
    private readonly ScriptedHttpServer _issuer = new(static request => request.Path switch
    {
        "/token" => Json(new { access_token = "granted", expires_in = 3600 }),
        "/federate" => Json(new { access_token = "federated", expires_in = 3600 }),
        "/subject" when request.Headers.ContainsKey("Metadata") => Json(new { id = "subject" }),
        "/impersonate" when request.Authorization == "Bearer federated" => Json(new { accessToken = "granted" }),
        _ => Json(new { error = "invalid_grant", error_description = RealS3.SecretKey }, 400),
    });

    public void Dispose()
    {
        _issuer.Dispose();
        _google.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task ServiceAccount_SavedByWindows_SignsAnAssertion()
    {
        using var key = RSA.Create(2048);
        string pem = JsonSerializer.Serialize(key.ExportPkcs8PrivateKeyPem());
        await ListAsync(
            $$"""{"type":"service_account","client_email":"a@b","private_key_id":"7","private_key":{{pem}},"token_uri":"<url>/token"}""",
            Encoding.Unicode);

        Request request = Assert.Single(_issuer.Requests);
        Assert.Equal("urn:ietf:params:oauth:grant-type:jwt-bearer", request.Form["grant_type"]);
        string jwt = request.Form["assertion"]!;
        byte[][] parts = [.. jwt.Split('.').Select(static part => Base64Url.DecodeFromChars(part))];
        byte[] signed = Encoding.ASCII.GetBytes(jwt[..jwt.LastIndexOf('.')]);
        Assert.True(key.VerifyData(signed, parts[2], HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        JsonNode header = JsonNode.Parse(parts[0])!, claims = JsonNode.Parse(parts[1])!;
        Assert.Equal(
            $"RS256 7 a@b https://oauth2.googleapis.com/token {Scopes}devstorage.read_write",
            $"{header["alg"]} {header["kid"]} {claims["iss"]} {claims["aud"]} {claims["scope"]}");
        Assert.InRange((long)claims["exp"]! - DateTimeOffset.UtcNow.ToUnixTimeSeconds(), 3000, 3600);
    }

    [Fact]
    public async Task ExternalAccount_WithATokenFile_ExchangesIt()
    {
        string path = Write("subject", "a+b\n");
        await ListAsync($$"""{{{External}},"credential_source":{"file":"{{path}}"},"token_url":"<url>/token"}""");
        Assert.Equal(
            "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&requested_token_type=urn:ietf:params:oauth:token-type:access_token"
            + $"&audience=//pool&scope={Scopes}devstorage.read_write&subject_token_type=jwt&subject_token=a+b",
            System.Net.WebUtility.UrlDecode(Assert.Single(_issuer.Requests).Body));
    }

    [Fact]
    public async Task ExternalAccount_WithATokenUrl_ImpersonatesItsServiceAccount()
    {
        await ListAsync($$"""
            {{{External}}, "token_url": "<url>/federate", "service_account_impersonation_url": "<url>/impersonate",
             "service_account_impersonation": {"token_lifetime_seconds": 600}, "credential_source":
             {"headers": {"Metadata": "True"}, "format": {"type": "json", "subject_token_field_name": "id"}, "url": "<url>/subject"} }
            """);
        Request[] requests = [.. _issuer.Requests];
        Assert.Equal(("subject", $"{Scopes}cloud-platform"), (requests[1].Form["subject_token"], requests[1].Form["scope"]));
        Assert.Equal($$"""{"scope":["{{Scopes}}devstorage.read_write"],"lifetime":"600s"}""", requests[2].Body);
    }

    [Fact]
    public async Task GcloudsLogin_WithoutTheVariable_IsRefreshed()
    {
        Write(
            "application_default_credentials.json",
            """{"type":"authorized_user","client_id":"a","client_secret":"b","refresh_token":"c","token_uri":"<url>/token"}""");
        await ListWithAsync("CLOUDSDK_CONFIG", _folder.Path);
        Assert.Equal("grant_type=refresh_token&refresh_token=c&client_id=a&client_secret=b", Assert.Single(_issuer.Requests).Body);
    }

    [Fact]
    public async Task Emulator_Always_GetsNoCredentials()
    {
        using var emulator = new ScriptedHttpServer(static _ => Json(new { kind = "storage#objects" }));
        await ListWithAsync("STORAGE_EMULATOR_HOST", new Uri(emulator.Endpoint).Authority);
        Assert.Null(Assert.Single(emulator.Requests).Authorization);
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData($"{{\"private_key\":\"{RealS3.SecretKey}", "not a valid JSON object")]
    [InlineData("""{"installed":{}}""", "has no \"type\"")]
    [InlineData("""{"type":"impersonated_service_account"}""", "is not service_account")]
    [InlineData("""{"type":"service_account","client_email":"a","private_key":"b","token_uri":"<url>"}""", "not a private RSA key")]
    [InlineData($$"""{{{External}},"token_url":"/token"}""", "\"token_url\" is not a URL")]
    [InlineData($$"""{{{External}},"credential_source":{"environment_id":"aws1","url":"<url>"},"token_url":"<url>"}""", "is neither")]
    [InlineData($$"""{{{External}},"credential_source":{"file":"/nonexistent"},"token_url":"<url>"}""", "cannot read credential_source")]
    [InlineData($$"""{{{External}},"credential_source":{"url":"<url>/token"},"token_url":"<url>"}""", "400 invalid_grant")]
    public Task File_ThatCannotWork_IsExplained(string json, string message) => Failure.AssertAsync(ListAsync(json), message, "");

    [Fact]
    public Task Variable_WithTheKeyItself_IsNotRepeated() =>
        Failure.AssertAsync(ListWithAsync(Variable, $$"""{"private_key":"{{RealS3.SecretKey}}"}"""), "not hold the path", "into a file");

    private Task ListAsync(string json, Encoding? encoding = null) => ListWithAsync(Variable, Write("key.json", json, encoding));

    private async Task ListWithAsync(string variable, string value)
    {
        CloudEnvironment.Use(_google.Server.Endpoint, _issuer.Endpoint, (variable, value));
        using IObjectStore store = ObjectStores.Open("gs://archive");
        Assert.Empty(await store.ListAsync("", TestContext.Current.CancellationToken));
    }

    private string Write(string name, string text, Encoding? encoding = null)
    {
        string path = _folder.Combine(name);
        File.WriteAllText(path, text.Replace("<url>", _issuer.Endpoint, StringComparison.Ordinal), encoding ?? Encoding.ASCII);
        return path;
    }
}
