using static Setup.Machines;

namespace Setup;

public sealed class ReleaseTests
{
    [Fact]
    public async Task Release_ThatTheProgramPrints_IsShownForTheRunningMember_ButNotInGosFormats()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "");
        await site.UntilAsync(As("a", "doctor"), "healthy");
        // A build for development has none.
        string release = (await site.RunAsync("etcd --version | sed -n 's/^Release: //p'")).Trim();

        await site.RunAsync(
            "curl -sS --cacert a/client/ca.pem --cert a/client/client.pem --key a/client/client-key.pem https://$NET.1:2379/metrics",
            $"etcd_server_release_info{{release=\"{release}\"}} 1");
        foreach (string command in (string[])["doctor", "doctor -w json", "endpoint status -w table"])
        {
            string output = await site.RunAsync($"{As("a", command)}; true", release.Split('+')[^1]);
            Assert.Equal(release.Length > 0, output.Contains("sharp.", StringComparison.Ordinal));
        }
        foreach (string format in (string[])["simple", "json", "fields"])
            Assert.DoesNotContain("sharp.", await site.RunAsync(As("a", $"endpoint status -w {format}")), StringComparison.Ordinal);
    }
}
