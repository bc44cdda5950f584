using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Setup.Machines;

namespace Setup;

/// <summary>Follows docs/recover/backup.md with three members whose encrypted archive is on Azure or Google.</summary>
/// <remarks>Only <c>init</c> and <c>join</c> get the cloud's variables. Servers and other commands find them in the settings.</remarks>
public sealed class CloudNightTests(ITestOutputHelper output)
{
    private static readonly string[] s_members = ["a", "b", "c"];

    [Fact(Explicit = true)]
    public async Task AllMachinesAreLost_AzuriteAndTheKey_BringTheClusterBack()
    {
        await using Azurite azure = await Azurite.StartAsync();
        string address = $"AZURE_STORAGE_ACCOUNT={Azurite.Account} AZURE_STORAGE_SERVICE_ENDPOINT={azure.Endpoint} "
            + "AZURE_POD_IDENTITY_AUTHORITY_HOST=http://$NET.7:1";
        string ca = $"REQUESTS_CA_BUNDLE={azure.CaFile}";
        await LoseAndRestoreAsync(
            $"azblob://{Azurite.Container}/etcd", address, login: $"{ca} AZURE_STORAGE_KEY={Azurite.Key}",
            drillLogin: $"{ca} AZURE_STORAGE_SAS_TOKEN='{Azurite.Sas("rl")}'");
    }

    [Fact(Explicit = true)]
    public async Task AllMachinesAreLost_GooglesMockAndTheKey_BringTheClusterBack()
    {
        using var google = new GoogleMock();
        var server = new Uri(google.Server.Endpoint);
        string address = $"CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE={server} GCE_METADATA_HOST={server.Authority}";
        await LoseAndRestoreAsync("gs://archive/etcd", address, login: "", drillLogin: "");
    }

    private async Task LoseAndRestoreAsync(string url, string address, string login, string drillLogin)
    {
        using var site = new Machines();
        string init = $"{address} {login} etcd init --name a --address $NET.1 --dir a $KEY";
        await SetUpAsync(site, "a", $"{init} --archive-url {url}");
        await GrowAsync(site, login);
        await site.UntilAsync(As("a", "archive status"), "takes about");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("app", "put /app/k evening")}");
        await WaitForArchiveAsync(site);

        await SetUpAsync(
            site, "drill", $"{address} {drillLogin} etcd init --from {url} $KEY --copy --name drill --address $NET.9 --dir drill");
        await site.RunAsync(As("drill", "get /app/k"), "evening");
        await site.StopAsync("drill");
        await site.RunAsync(As("app", "put /app/k midnight"));
        await WaitForArchiveAsync(site);
        foreach (string name in s_members)
            await site.StopAsync(name);
        await site.RunAsync("rm -r a b c");

        var night = Stopwatch.StartNew();
        await SetUpAsync(site, "a", $"{init} --from {url}");
        await site.RunAsync(As("app", "get /app/k"), "midnight");
        output.WriteLine($"the old client reads after {night.Elapsed.TotalSeconds:F0} s");
        await GrowAsync(site, login);
        output.WriteLine($"three members vote after {night.Elapsed.TotalSeconds:F0} s");
        await site.UntilAsync(As("c", "archive status"), "timeline 2\nstatus   healthy");
        await site.RunAsync($". ./c/etcdctl.env && etcdutl archive verify {url}", "replayed the newest");
        Assert.All(s_members, name => Assert.DoesNotContain(Azurite.Key, site.Read($"{name}.log"), StringComparison.Ordinal));
        Assert.Equal("", await site.RunAsync("find a/etcd.yaml b/etcd.yaml c/etcd.yaml -perm -o=r"));
    }

    /// <summary>The deletion of a role waits until it is archived, and so until all earlier writes are.</summary>
    private static Task<string> WaitForArchiveAsync(Machines site) =>
        site.RunAsync($"{As("a", "role add r")} && {As("a", "role delete r")}");

    private static async Task SetUpAsync(Machines site, string name, string command)
    {
        Assert.DoesNotContain(Azurite.Key, await site.RunAsync(command, "Start it"), StringComparison.Ordinal);
        await site.StartAsync(name);
    }

    /// <summary>The new members get the store's address from the cluster.</summary>
    private static async Task GrowAsync(Machines site, string login)
    {
        for (int host = 2; host <= 3; host++)
        {
            await SetUpAsync(site, s_members[host - 1], $"{login} {Join(s_members[host - 1], host)}");
            await site.UntilAsync($"echo voters $( {As("a", "member list")} | grep -c false)", $"voters {host}");
        }
    }
}
