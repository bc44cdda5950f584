using System.Text.Json.Nodes;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>The cluster's key in Vault, with the policy of docs/secure/encryption.md.</summary>
internal static class TransitKey
{
    private const string Policy = """
        path "transit/encrypt/etcd" { capabilities = ["update"] }
        path "transit/decrypt/etcd" { capabilities = ["update"] }
        """;

    /// <returns>The value for <c>--encryption-key</c>.</returns>
    public static async Task<string> CreateAsync(RealVault vault, string tokenFile)
    {
        await vault.PostAsync("sys/mounts/transit", new() { ["type"] = "transit" });
        await vault.PostAsync("transit/keys/etcd");
        await vault.PostAsync("sys/policies/acl/etcd", new() { ["policy"] = Policy });
        JsonNode? created =
            await vault.PostAsync("auth/token/create-orphan", new() { ["policies"] = new JsonArray("etcd"), ["period"] = "768h" });
        await File.WriteAllTextAsync(tokenFile, (string?)created!["auth"]!["client_token"]);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(tokenFile, UnixFileMode.UserRead);
        return $"vault:transit/etcd?token-file={tokenFile}";
    }
}
