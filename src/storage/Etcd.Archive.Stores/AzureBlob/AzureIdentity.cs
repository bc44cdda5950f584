using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;
using static Etcd.Archive.Stores.Buckets.BucketErrors;
using static Etcd.Archive.Stores.Rest.CloudSettings;

namespace Etcd.Archive.Stores.AzureBlob;

/// <summary>Gets a token of Microsoft Entra ID: by a client secret, a pod's federated token, or the machine's managed identity.</summary>
/// <remarks>Only the first of these that is configured is tried, so a mistake never leads to another identity.</remarks>
internal static class AzureIdentity
{
    public const string SetCredentials =
        "set AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_CONNECTION_STRING, or give the machine or pod an identity; "
        + "AZURE_CLIENT_ID chooses among several";

    private const string Resource = "https://storage.azure.com/";
    private const string ClientId = "AZURE_CLIENT_ID", Secret = "AZURE_CLIENT_SECRET", TokenFile = "AZURE_FEDERATED_TOKEN_FILE";

    public static Task<AccessToken> FetchAsync(TokenService service)
    {
        if (Variable(Secret) is { } secret)
            return ExchangeAsync(service, Secret, $"that {Secret} is the secret's value and has not expired", ("client_secret", secret));
        if (Variable(TokenFile) is { } path)
        {
            return ExchangeAsync(
                service, TokenFile, "that the identity has a federated credential for this service account",
                ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
                ("client_assertion", ReadFile(TokenFile, path)));
        }
        if (Variable("AZURE_CLIENT_CERTIFICATE_PATH") is not null)
            throw Unavailable("the archive cannot use AZURE_CLIENT_CERTIFICATE_PATH", $"set {Secret} instead, or use a managed identity");
        string query = RestStore.Query(("api-version", "2018-02-01"), ("resource", Resource), ("client_id", Variable(ClientId)));
        Uri url = UrlAt("AZURE_POD_IDENTITY_AUTHORITY_HOST", "http://169.254.169.254", $"metadata/identity/oauth2/token?{query}");
        return service.AskMetadataAsync(url, ("Metadata", "true"), SetCredentials);
    }

    private static Task<AccessToken> ExchangeAsync(TokenService service, string source, string check, params (string, string?)[] proof)
    {
        string Required(string name) =>
            Variable(name) ?? throw Unavailable($"{source} is set, but {name} is not", $"set both AZURE_TENANT_ID and {ClientId}");

        string tenant = Uri.EscapeDataString(Required("AZURE_TENANT_ID"));
        return service.ExchangeAsync(
            UrlAt("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com", $"{tenant}/oauth2/v2.0/token"),
            $"check AZURE_TENANT_ID, {ClientId}, and {check}",
            [("grant_type", "client_credentials"), ("client_id", Required(ClientId)), ("scope", Resource + ".default"), .. proof]);
    }

    private static Uri UrlAt(string variable, string usualServer, string path) =>
        new($"{BucketHttp.ParseEndpoint(variable, Variable(variable) ?? usualServer, usualServer).AbsoluteUri.TrimEnd('/')}/{path}");
}
