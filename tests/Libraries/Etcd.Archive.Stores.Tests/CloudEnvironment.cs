using Etcd.Settings;
using Etcd.TestKit;

namespace Etcd.Archive.Stores.Tests;

internal static class CloudEnvironment
{
    /// <summary>Replaces Azure's and Google's variables in this process. No address is left to its default.</summary>
    /// <param name="issuer">The server for tokens and metadata.</param>
    public static void Use(string store, string issuer, params (string Name, string? Value)[] changes)
    {
        RealTool.RequirePrivateNetwork();
        var variables = new Dictionary<string, string?>
        {
            ["AZURE_STORAGE_ACCOUNT"] = Azurite.Account,
            ["AZURE_STORAGE_SERVICE_ENDPOINT"] = store,
            ["AZURE_AUTHORITY_HOST"] = issuer + "/",
            ["AZURE_POD_IDENTITY_AUTHORITY_HOST"] = issuer,
            ["AZURE_CLIENT_CERTIFICATE_PATH"] = null,
            ["CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE"] = store + "/storage/v1/",
            ["CLOUDSDK_CONFIG"] = "/nonexistent",
            ["GCE_METADATA_HOST"] = new Uri(issuer).Authority,
        };
        foreach ((string name, string? value) in changes)
            variables[name] = value;
        // A variable that the settings do not know would not reach a member that `etcd init` sets up.
        Assert.All(variables.Where(static each => each.Value is not null), static each => Assert.NotNull(OutsideService.Of(each.Key)));
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (OutsideService.Of(name)?.Scheme is "azblob:" or "gs:")
                variables.TryAdd(name, null);
        }
        foreach ((string name, string? value) in variables)
            Environment.SetEnvironmentVariable(name, value);
    }
}
