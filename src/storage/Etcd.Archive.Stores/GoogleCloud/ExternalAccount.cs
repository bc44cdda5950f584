using System.Text;
using System.Text.Json;
using Etcd.Archive.Stores.Rest;

namespace Etcd.Archive.Stores.GoogleCloud;

/// <summary>Workload identity federation (Google's AIP-4117). It exchanges the token of another issuer for a token of Google, and then for
/// that of a service account if the file names one.</summary>
internal static class ExternalAccount
{
    private const string PlatformScope = "https://www.googleapis.com/auth/cloud-platform";

    public static async Task<AccessToken> FetchAsync(TokenService service, CredentialFile file)
    {
        Uri? impersonation = file.Url("service_account_impersonation_url");
        AccessToken federated = await service.ExchangeAsync(
            file.Url("token_url") ?? throw file.Unusable("it has no \"token_url\""),
            "check that the provider of the workload identity pool accepts the issuer, audience and subject of this workload's token",
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("audience", file.Required("audience")),
            ("scope", impersonation is null ? GoogleIdentity.Scope : PlatformScope),
            ("subject_token_type", file.Required("subject_token_type")),
            ("subject_token", await ReadSubjectTokenAsync(service, file.Section("credential_source"))));
        if (impersonation is null)
            return federated;

        const string Fix = "grant this workload roles/iam.workloadIdentityUser on the service account";
        string seconds = file["service_account_impersonation"]["token_lifetime_seconds"].Text ?? "3600";
        string wanted = $$"""{"scope":["{{GoogleIdentity.Scope}}"],"lifetime":"{{JsonEncodedText.Encode(seconds)}}s"}""";
        using var content = new StringContent(wanted, Encoding.UTF8, "application/json");
        var granted = JsonFields.Parse(await service.PostAsync(impersonation, content, federated, Fix));
        return TokenService.ToToken(impersonation, granted["accessToken"].Text, seconds, Fix);
    }

    private static async Task<string> ReadSubjectTokenAsync(TokenService service, CredentialFile source)
    {
        string text = await ReadSourceAsync(service, source);
        if (source["format"]["type"].Text != "json")
            return text;
        string name = source.Section("format").Required("subject_token_field_name");
        return JsonFields.Parse(Encoding.UTF8.GetBytes(text))[name].Text
            ?? throw source.Unusable($"its \"credential_source\" does not deliver JSON with the field \"{name}\"");
    }

    private static async Task<string> ReadSourceAsync(TokenService service, CredentialFile source)
    {
        if (source["file"].Text is { } path)
            return CloudSettings.ReadFile("credential_source.file", path);
        // The source for AWS has a URL too, but that does not deliver a token.
        if (source["environment_id"].Text is not null || source.Url("url") is not { } url)
            throw source.Unusable("its \"credential_source\" is neither a token's file nor a token's URL");
        JsonFields headers = source["headers"];
        byte[] body = await service.GetAsync(
            url, headers.Names.Select(name => (name, headers[name].Text)), $"check credential_source in {CredentialFile.PathVariable}");
        return Encoding.UTF8.GetString(body).Trim();
    }
}
