using System.Net;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary>Clusters that form without knowing their members: ours and Debian's, through our discovery service and through Debian's.</summary>
public sealed class DiscoveryTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<EtcdProcess> _members = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Three members find each other; a fourth is one too many and becomes a proxy, which it still is when it starts again.</summary>
    [Theory]
    [InlineData(true, false, false)]
    [InlineData(false, true, true)]
    public async Task Url_BringsThreeTogether_AndTheFourthIsAProxy(bool isServiceOurs, bool areMembersOurs, bool isFourthOurs)
    {
        string debian = EtcdProgram.Debian();
        using EtcdProcess store = isServiceOurs ? EtcdProcess.StartNew(_folder) : EtcdProcess.StartNew(_folder, debian, "--enable-v2");
        using DiscoveryProcess service = isServiceOurs ? DiscoveryProcess.StartOurs(store) : DiscoveryProcess.StartDebians(store);
        string url = await service.NewTokenAsync(3, Cancellation);
        await FormAsync(areMembersOurs ? EtcdProgram.Ours : debian, ["--discovery", url]);

        string fourthProgram = isFourthOurs ? EtcdProgram.Ours : debian;
        using var fourth = new EtcdProcess(fourthProgram, _folder.Combine("fourth"), "fourth", "--discovery", url, "--discovery-fallback", "proxy");
        fourth.Start();
        using HttpClient client = NewClient(fourth);
        Assert.Contains(_members[0].Endpoint, await client.GetStringAsync("/v2/config/local/proxy", Cancellation), StringComparison.Ordinal);
        Assert.Contains("etcdserver", await client.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
        if (!isFourthOurs)
            return; // Debian's does not start again on what it leaves.
        fourth.Stop();
        fourth.Start();
        Assert.Contains("etcdserver", await client.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
    }

    /// <summary>A cluster of both makers: they agree on ids, order and names.</summary>
    [Fact]
    public async Task Url_MixedMembers_FormOneCluster()
    {
        string debian = EtcdProgram.Debian();
        using EtcdProcess store = EtcdProcess.StartNew(_folder, debian, "--enable-v2");
        // Any etcd with v2 is a discovery service itself.
        using HttpClient keys = NewClient(store);
        using HttpResponseMessage made = await keys.PutAsync("/v2/keys/_etcd/registry/mine/_config/size", new FormUrlEncodedContent([new("value", "3")]), Cancellation);
        Assert.Equal(HttpStatusCode.Created, made.StatusCode);
        string[] flags = ["--discovery", $"http://{store.Endpoint}/v2/keys/_etcd/registry/mine"];
        await FormAsync([debian, EtcdProgram.Ours, debian], flags);
    }

    [Fact]
    public async Task Url_WithoutRoomOrToken_RefusesWithTheFix()
    {
        using EtcdProcess store = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--enable-v2");
        using DiscoveryProcess service = DiscoveryProcess.StartOurs(store);
        string url = await service.NewTokenAsync(1, Cancellation);
        await FormAsync([EtcdProgram.Ours], ["--discovery", url]);
        AssertRefuses("failed to join discovery cluster (discovery: cluster is full)", "etcdctl member add", "--discovery", url, "--discovery-fallback", "exit");
        AssertRefuses("failed to join discovery cluster (100: Key not found", "unknown or has expired", "--discovery", url[..^4] + "0000");
        AssertRefuses("discovery URL should not be set when joining existing initial cluster", "--initial-cluster", "--discovery", url, "--initial-cluster-state", "existing");
        AssertRefuses("failed to join discovery cluster (discovery: bad discovery endpoint)", "/new", "--discovery", $"http://{store.Endpoint}/version");
    }

    [Fact]
    public async Task Endpoints_V3Registry_BringsThreeTogether()
    {
        using EtcdProcess store = EtcdProcess.StartNew(_folder);
        string[] flags = ["--discovery-endpoints", $"http://{store.Endpoint}", "--discovery-token", "mine"];
        AssertRefuses("failed to join discovery cluster (discovery: size key not found)", "etcdctl put /_etcd/registry/mine/_config/size 3", flags);
        store.Ctl.Run("put", "/_etcd/registry/mine/_config/size", "3");
        await FormAsync([EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours], flags);
    }

    /// <summary>Members of both makers read the same SRV records. Go asks /etc/resolv.conf and port 53, so each process gets a file of its own
    /// mounted there, and the name server an address of its own in 127.0.0.0/8.</summary>
    [Fact]
    public async Task Srv_RecordsNameTheMembers_TheyFormOneCluster()
    {
        // 3.4.23 ignores records of members without TLS.
        string debian = RealTool.RequireEtcd35("etcd");
        using (DnsServer dns = NameServer.Start())
        {
            string resolver = _folder.Combine("resolv.conf");
            await File.WriteAllTextAsync(resolver, $"nameserver {dns.EndPoint.Address}\n", Cancellation);
            string[] programs = [MountedProgram.Wrap(_folder, debian, resolver), MountedProgram.Wrap(_folder, EtcdProgram.Ours, resolver), MountedProgram.Wrap(_folder, debian, resolver)];
            EtcdProcess[] members = [.. programs.Select((program, i) => new EtcdProcess(program, _folder.Combine($"m{i}"), $"m{i}", "--discovery-srv", "example.test"))];
            _members.AddRange(members);
            dns.Add("_etcd-server._tcp.example.test", [.. members.Select(static (member, i) => ($"m{i}.example.test", member.PeerPort))]);
            await StartAndCheckAsync();
        }
    }

    public void Dispose()
    {
        _members.ForEach(static member => member.Dispose());
        _folder.Dispose();
    }

    private Task FormAsync(string program, string[] flags) => FormAsync([program, program, program], flags);

    private Task FormAsync(string[] programs, string[] flags)
    {
        _members.AddRange(programs.Select((program, i) => new EtcdProcess(program, _folder.Combine($"m{i}"), $"m{i}", flags)));
        return StartAndCheckAsync();
    }

    private async Task StartAndCheckAsync()
    {
        _members.ForEach(static member => member.Launch());
        _members.ForEach(static member => member.WaitUntilServing());
        Assert.Equal("OK", _members[0].Ctl.Run("put", "a", "1").Trim());
        foreach (EtcdProcess member in _members)
        {
            Assert.Equal(_members.Count, member.Ctl.Run("member", "list").Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
            Assert.Contains("1", member.Ctl.Run("get", "a"), StringComparison.Ordinal);
        }
        // The registry is not asked again.
        _members[0].Stop();
        await Task.Run(() => _members[0].Start(), Cancellation);
    }

    private void AssertRefuses(string text, string fix, params string[] flags)
    {
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine(Guid.NewGuid().ToString("N")), "late", flags);
        Assert.Equal(1, member.RunToEnd());
        Assert.Contains(text, member.Log, StringComparison.Ordinal);
        Assert.Contains(fix, member.Log, StringComparison.Ordinal);
    }

    private static HttpClient NewClient(EtcdProcess server) =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{server.Endpoint}"), Timeout = TimeSpan.FromSeconds(20) };
}
