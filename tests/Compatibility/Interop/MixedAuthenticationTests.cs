using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Members of etcd 3.4, of 3.5 and of ours in one cluster with authentication on: whoever leads, what the server does by itself is done,
/// and the members stay equal.</summary>
public sealed class MixedAuthenticationTests
{
    private const string Root = "root:secret";

    [Fact]
    public async Task EveryLeader_EndsLeasesAndV2Keys_AndNobodyDiverges()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours, RealTool.RequireEtcd35("etcd"), EtcdProgram.Debian()], "--enable-v2=true");
        Etcdctl ctl = cluster.Members[0].Ctl;
        ctl.Run("user", "add", Root);
        ctl.Run("user", "grant-role", "root", "root");
        ctl.Run("auth", "enable");
        foreach (EtcdProcess next in cluster.Members)
        {
            await LeadAsync(cluster, next);
            await LeaseEndsAsync(cluster, next);
            await V2KeyEndsAsync(cluster, next);
        }
        cluster.Members[0].Stop();
        cluster.Members[0].Start(); // It publishes its name once more.
        await SoonAsync("the members differ", () => Hashes(cluster).Distinct().Count() == 1);
        Assert.All(Status(cluster), static status => Assert.StartsWith("3.", (string)status["version"]!, StringComparison.Ordinal));
    }

    private static async Task LeadAsync(ProcessCluster cluster, EtcdProcess next)
    {
        ulong id = IdOf(Status(cluster)[cluster.Members.IndexOf(next)]);
        await SoonAsync($"{next.Program} does not lead", () =>
        {
            JsonNode[] all = Status(cluster);
            ulong leader = (ulong)all[0]["leader"]!;
            if (leader == id)
                return true;
            int at = Array.FindIndex(all, status => IdOf(status) == leader);
            if (at >= 0)
                cluster.Members[at].Ctl.As(Root).Try("move-leader", $"{id:x}");
            return false;
        });
    }

    private static async Task LeaseEndsAsync(ProcessCluster cluster, EtcdProcess leader)
    {
        string key = $"lease-under-{cluster.Members.IndexOf(leader)}";
        Etcdctl ctl = leader.Ctl.As(Root);
        string lease = ctl.Run("lease", "grant", "2").Split(' ')[1];
        ctl.Run("put", key, "v", $"--lease={lease}");
        foreach (EtcdProcess member in cluster.Members)
            await SoonAsync($"{member.Program} keeps the key of a lease that ended under {leader.Program}", () => member.Ctl.As(Root).Run("get", key).Length == 0);
    }

    private static async Task V2KeyEndsAsync(ProcessCluster cluster, EtcdProcess leader)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        string path = $"v2/keys/under-{cluster.Members.IndexOf(leader)}";
        using var body = new FormUrlEncodedContent([new("value", "v"), new("ttl", "2")]);
        using HttpResponseMessage put = await http.PutAsync(new Uri($"http://{leader.Endpoint}/{path}"), body);
        put.EnsureSuccessStatusCode();
        foreach (EtcdProcess member in cluster.Members)
        {
            await Wait.UntilAsync(
                async () => !(await http.GetAsync(new Uri($"http://{member.Endpoint}/{path}"))).IsSuccessStatusCode,
                $"{member.Program} keeps a v2 key that ended under {leader.Program}");
        }
    }

    private static Task SoonAsync(string otherwise, Func<bool> holds) => Wait.UntilAsync(holds, otherwise);

    /// <summary>In the order of the members.</summary>
    private static JsonNode[] Status(ProcessCluster cluster) =>
        [.. cluster.Members.Select(static member => member.Ctl.As(Root).Json("endpoint", "status")[0]!["Status"]!)];

    private static string[] Hashes(ProcessCluster cluster) => [.. cluster.Members.Select(static member =>
    {
        JsonNode hash = member.Ctl.As(Root).Json("endpoint", "hashkv")[0]!["HashKV"]!;
        return $"{hash["header"]!["revision"]} {hash["hash"]}";
    })];

    private static ulong IdOf(JsonNode status) => (ulong)status["header"]!["member_id"]!;
}
