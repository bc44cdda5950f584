using System.Text.Json.Nodes;
using Etcd.Foundation.Health;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Etcd.TestKit.Processes;

namespace Etcd.Encryption.Sources.Tests;

public sealed class VaultTokenTests : SourceTests
{
    private const string Key = "vault:transit/etcd";

    private RealVault _vault = null!;

    /// <summary>One test, because Vault takes seconds to start.</summary>
    [Fact, SystemTest]
    public async Task Renew_EachKindOfToken_IsRenewedOrAnnounced()
    {
        using RealVault vault = _vault = await RealVault.StartAsync(Folder);
        (Variables["VAULT_ADDR"], Variables["VAULT_CACERT"], Variables["VAULT_CLIENT_TIMEOUT"]) = (vault.Address, vault.Authority, "2m");
        await AddPolicyAsync("etcd", "transit/decrypt/etcd", "update");
        Variables["VAULT_TOKEN"] = RealVault.RootToken;
        using var pki = new TestPki();
        TestPair own = pki.Issue(ends: TimeSpan.FromDays(9));
        (Variables["VAULT_CLIENT_CERT"], Variables["VAULT_CLIENT_KEY"]) = (own.Cert, own.Key);
        IReadOnlyList<Expiry> ofRoot = Sources.Open(Key).Renew(TestContext.Current.CancellationToken);
        Assert.Equal(["vault-client-certificate", "vault-ca"], ofRoot.Select(static one => one.What));
        AssertEnds(ofRoot[0], "VAULT_CLIENT_CERT", days: 9);
        Variables["VAULT_CLIENT_CERT"] = "";

        Expiry usual = await RenewNewAsync("""{"ttl":"1h"}""");
        AssertEnds(usual, "maximum TTL", days: 32);
        Assert.Contains("vault token create -orphan -period=768h -field=token -policy=etcd`", usual.Fix, StringComparison.Ordinal);
        using Keyring running = Sources.Open(Key);
        running.Renew(TestContext.Current.CancellationToken);
        // Vault's TTL decides when a renewal is due, as after a jump of its clock.
        await vault.PostAsync("auth/token/renew", new() { ["token"] = Variables["VAULT_TOKEN"], ["increment"] = "1h" });
        running.Renew(TestContext.Current.CancellationToken);
        Assert.InRange(await TtlAsync(), 31 * 86400, 32 * 86400);
        AssertEnds(await RenewNewAsync("""{"ttl":"48h","renewable":false}"""), "not renewable", days: 2);
        AssertEnds(await RenewNewAsync("""{"ttl":"48h","type":"batch"}"""), "not renewable", days: 2);
        AssertEnds(await RenewNewAsync("""{"period":"1h","explicit_max_ttl":"72h"}"""), "explicit maximum", days: 3);
        AssertEnds(await RenewNewAsync("""{"period":"768h","num_uses":2880}"""), "number of uses", days: 1);

        Assert.True(await RenewNewAsync("""{"period":"768h"}""") is { IsRenewed: true, Caveat: null });
        Expiry child = await RenewNewAsync("""{"period":"768h"}""", "create");
        Assert.Equal((true, null), (child.NeedsAction(DateTimeOffset.UtcNow), child.End));
        Assert.Contains("not an orphan", child.Cause, StringComparison.Ordinal);
        Expiry brief = await RenewNewAsync("""{"period":"1h"}""");
        Assert.Contains("stopped for longer than its period of 1h", brief.Caveat, StringComparison.Ordinal);
        await vault.PostAsync("auth/token/roles/member", new() { ["token_period"] = "240h", ["orphan"] = true });
        Assert.True((await RenewNewAsync("{}", "create/member")).IsRenewed);

        await AssertWithoutDefaultPolicyAsync();
        await AssertLoginAsync();
    }

    /// <summary>Vault Proxy with its cache on responds to every renewal but the first with 500.</summary>
    [Theory]
    [InlineData(30, true)]
    [InlineData(2, false)]
    public void Renew_ThroughAProxyThatFailsRenewals_GoesByTheLookup(int secondsLeft, bool isRenewed)
    {
        using var proxy = new ScriptedHttpServer(request => request.Path.EndsWith("/renew-self", StringComparison.Ordinal)
            ? ScriptedHttpServer.Response(500)
            : ScriptedHttpServer.Response(
                200, $$$"""{"data":{"ttl":{{{secondsLeft}}},"creation_ttl":60,"renewable":true,"path":"auth/approle/login"}}"""));
        (Variables["VAULT_ADDR"], Variables["VAULT_MAX_RETRIES"]) = (proxy.Endpoint, "0");

        Assert.Equal(isRenewed, Renew(Key).IsRenewed);
    }

    private static void AssertEnds(Expiry token, string cause, double days)
    {
        Assert.True(token.NeedsAction(DateTimeOffset.UtcNow));
        Assert.Contains(cause, token.Cause, StringComparison.Ordinal);
        Assert.Equal(days, (token.End!.Value - DateTimeOffset.UtcNow).TotalDays, tolerance: 0.02);
    }

    private async Task AssertWithoutDefaultPolicyAsync()
    {
        Expiry unseen = await RenewNewAsync("""{"period":"768h","no_default_policy":true}""");
        Assert.Equal("has a Vault token whose expiry is unknown", unseen.Summarize(DateTimeOffset.UtcNow));
        await AddPolicyAsync("etcd", "auth/token/lookup-self", "read");
        AssertEnds(Renew(Key), "does not allow auth/token/renew-self", days: 32);
        await AddPolicyAsync("etcd", "auth/token/renew-self", "update");
        Assert.True(Renew(Key).IsRenewed);
        await _vault.PostAsync("sys/policies/acl/etcd", new() { ["policy"] = unseen.Fix.Split(": ", 2)[1] });
        Assert.True(Renew(Key) is { IsRenewed: true, Caveat: null });
    }

    private async Task AssertLoginAsync()
    {
        await AddPolicyAsync("admin", "auth/token/create", "update\", \"sudo");
        await _vault.PostAsync("sys/auth/userpass", new() { ["type"] = "userpass" });
        await _vault.PostAsync("auth/userpass/users/ann", new() { ["password"] = "p", ["token_ttl"] = "1h", ["token_policies"] = "admin" });
        string login = TokenIn(await _vault.PostAsync("auth/userpass/login/ann", new() { ["password"] = "p" }));
        Write("token", login);
        Assert.True(Renew($"{Key}?token-file={Folder.Combine("token")}").IsRenewed); // An agent logs in again.
        Variables["VAULT_TOKEN"] = login;
        AssertEnds(Renew(Key), "maximum TTL", days: 32);

        Variables["VAULT_TOKEN"] = TokenIn(await _vault.PostAsync("auth/token/create", new() { ["period"] = "768h" }, login));
        Assert.Contains("not an orphan", Renew(Key).Cause, StringComparison.Ordinal);

        // A short outage does not endanger the token.
        await RenewNewAsync("""{"period":"768h"}""");
        using Keyring running = Sources.Open(Key);
        running.Renew(TestContext.Current.CancellationToken);
        await _vault.PostAsync("sys/seal");
        Assert.All(
            running.Renew(TestContext.Current.CancellationToken), static one => Assert.False(one.NeedsAction(DateTimeOffset.UtcNow)));
    }

    private static string TokenIn(JsonNode? response) => (string)response!["auth"]!["client_token"]!;

    private Task<JsonNode?> AddPolicyAsync(string name, string path, string capability) =>
        _vault.PostAsync($"sys/policies/acl/{name}", new() { ["policy"] = $"path \"{path}\" {{ capabilities = [\"{capability}\"] }}" });

    private async Task<Expiry> RenewNewAsync(string settings, string endpoint = "create-orphan")
    {
        JsonObject body = JsonNode.Parse(settings)!.AsObject();
        body["policies"] = "etcd";
        Variables["VAULT_TOKEN"] = TokenIn(await _vault.PostAsync($"auth/token/{endpoint}", body));
        return Renew(Key);
    }

    private Expiry Renew(string key) =>
        Sources.Open(key).Renew(TestContext.Current.CancellationToken).Single(static one => one.What == "vault-token");

    private async Task<int> TtlAsync() =>
        (int)(await _vault.PostAsync("auth/token/lookup", new() { ["token"] = Variables["VAULT_TOKEN"] }))!["data"]!["ttl"]!;
}
