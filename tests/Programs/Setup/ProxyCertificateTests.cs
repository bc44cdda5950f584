using static Setup.Machines;

namespace Setup;

/// <summary>The gRPC proxy in front of a managed cluster (docs/deploy/proxies.md).</summary>
public sealed class ProxyCertificateTests
{
    private const string Through = "etcdctl --endpoints http://$NET.5:23790", AsApp = $"{Through} --user app:secret";

    [Fact]
    public async Task Certificate_HasNoRightsOfItsOwn_IsRenewedInARotation_AndEndsWithItsClient()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "");
        await site.FailAsync(As("a", "client add edge --proxy --role root"), "takes no permissions");
        string added = await site.RunAsync(As("a", "client add edge --proxy"), "a proxy");
        await site.FailAsync(As("a", "client add edge --prefix /"), "add --proxy");
        await site.RunAsync($"{As("a", "user add app:secret")} && {As("a", "role add app")} && {As("a", "user grant-role app app")}");
        await site.RunAsync(As("a", "role grant-permission app readwrite /app/ --prefix"));
        string start = added.Split('\n').Single(static line => line.Contains("grpc-proxy start", StringComparison.Ordinal)).Trim();
        site.StartProgram("proxy", $"{start} --listen-addr $NET.5:23790");
        await site.UntilAsync($"{AsApp} put /app/k v", "OK");
        await site.FailAsync($"{AsApp} get /other", "permission denied");
        await site.FailAsync($"{Through} get /app/k", "user name is empty");

        // Not even a role of its user gives the certificate a right.
        await site.RunAsync(As("a", "user grant-role edge root"));
        await site.FailAsync(As("edge", "get /app/k"));
        await site.FailAsync(As("a", "pki rotate --wait=false"), "waiting for client edge");
        await site.RunAsync(As("edge", "client renew"));
        await site.UntilAsync($"{AsApp} put /app/k v; {As("a", "pki rotate --wait=false")}", "is complete");
        await site.RunAsync($"{AsApp} put /app/k w", "OK");

        await site.RunAsync(As("a", "client remove edge"));
        await site.UntilAsync("cat a.log", "the client was removed");
        await site.FailAsync(As("edge", "--user app:secret get /app/k"), "revoked");
    }
}
