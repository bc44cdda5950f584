using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;

namespace Etcd.Archive.Stores.GoogleCloud;

/// <summary>Gets a token by Google's Application Default Credentials: from a file, or else from the metadata server.</summary>
/// <remarks>The file is read for each token, so a replaced key needs no restart.</remarks>
internal static class GoogleIdentity
{
    public const string Scope = "https://www.googleapis.com/auth/devstorage.read_write";
    public const string SetCredentials = $"set {CredentialFile.PathVariable} to a key file, or give the machine or pod a service account";

    private const string UsualIssuer = "https://oauth2.googleapis.com/token";

    public static Task<AccessToken> FetchAsync(TokenService service, DateTimeOffset now)
    {
        if (CredentialFile.Find() is not { } file)
            return service.AskMetadataAsync(MetadataUrl(), ("Metadata-Flavor", "Google"), SetCredentials);
        Uri issuer = file.Url("token_uri") ?? new Uri(UsualIssuer);
        return file.Required("type") switch
        {
            "service_account" => service.ExchangeAsync(
                issuer, $"check that the key in {CredentialFile.PathVariable} is not deleted or disabled, and this machine's clock",
                ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", SignAssertion(file, now))),
            "authorized_user" => service.ExchangeAsync(
                issuer, $"renew any copy in {CredentialFile.PathVariable} after you log in again: gcloud auth application-default login",
                ("grant_type", "refresh_token"), ("refresh_token", file.Required("refresh_token")),
                ("client_id", file.Required("client_id")), ("client_secret", file.Required("client_secret"))),
            "external_account" => ExternalAccount.FetchAsync(service, file),
            _ => throw file.Unusable("its \"type\" is not service_account, external_account or authorized_user"),
        };
    }

    private static Uri MetadataUrl()
    {
        const string Variable = "GCE_METADATA_HOST", UsualHost = "169.254.169.254";
        string host = (CloudSettings.Variable(Variable) ?? UsualHost).Split("://")[^1];
        Uri server = BucketHttp.ParseEndpoint(Variable, $"http://{host}", UsualHost);
        return new Uri(server, "computeMetadata/v1/instance/service-accounts/default/token");
    }

    /// <summary>Makes the JWT of RFC 7523. Its audience is the same when the request goes to a private endpoint.</summary>
    private static string SignAssertion(CredentialFile file, DateTimeOffset now)
    {
        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

        var account = JsonEncodedText.Encode(file.Required("client_email"));
        var keyId = JsonEncodedText.Encode(file["private_key_id"].Text ?? "");
        long seconds = now.ToUnixTimeSeconds();
        string signed = Encode($$"""{"alg":"RS256","typ":"JWT","kid":"{{keyId}}"}""") + "."
            + Encode($$"""{"iss":"{{account}}","scope":"{{Scope}}","aud":"{{UsualIssuer}}","iat":{{seconds}},"exp":{{seconds + 3600}}}""");
        try
        {
            using var key = RSA.Create();
            key.ImportFromPem(file.Required("private_key"));
            byte[] signature = key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
            return $"{signed}.{Base64Url.EncodeToString(signature)}";
        }
        catch (Exception error) when (error is ArgumentException or CryptographicException)
        {
            throw file.Unusable("its \"private_key\" is not a private RSA key in PEM format");
        }
    }
}
