using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Consumers.Programs;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers;

/// <summary>Patroni keeps a PostgreSQL cluster alive with our members as its memory.</summary>
public sealed class PatroniTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<PatroniNode> _nodes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("etcd", Explicit = true)]
    [InlineData("etcd3")]
    public async Task Patroni_LeaderDies_FailsOverButNotWhenOurLeaderDoes(string section)
    {
        string ours = EtcdProgram.Ours;
        using var etcd = new ProcessCluster([ours, ours, ours], "--enable-v2");
        string store = $"{section}: {{hosts: '{etcd.Endpoints}'}}";
        PatroniNode first = Start("pg1", store);
        await WaitForAsync(first.LeadsAsync);
        PatroniNode second = Start("pg2", store);
        await WaitForAsync(Streams(first));
        Assert.Equal("", first.Sql("CREATE TABLE t (a int); INSERT INTO t VALUES (1)"));
        await WaitForAsync(Has(second, rows: 1));

        // Our leader dies. Both nodes hear etcd again, and no other PostgreSQL was promoted: the timeline would tell.
        etcd.Leader().Kill();
        long killed = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await WaitForAsync(HeardEtcdAfter(first, killed));
        await WaitForAsync(HeardEtcdAfter(second, killed));
        await WaitForAsync(first.LeadsAsync);
        await WaitForAsync(Lists(first, "pg1 Leader 1, pg2 Replica 1"));

        ToolResult switchover = first.Control(["switchover", "--master", "pg1", "--candidate", "pg2", "--force"]);
        Assert.Contains("Successfully switched over to \"pg2\"", switchover.Succeeded().Output, StringComparison.Ordinal);
        await WaitForAsync(second.LeadsAsync);
        await WaitForAsync(TakesWrites(second));
        await WaitForAsync(Streams(second));
        Assert.Equal("", second.Sql("INSERT INTO t VALUES (2)"));
        await WaitForAsync(Has(first, rows: 2));

        // The leader's machine dies: its key expires, and the other takes over with every row.
        second.Kill();
        await WaitForAsync(first.LeadsAsync);
        await WaitForAsync(TakesWrites(first));
        Assert.Equal("", first.Sql("INSERT INTO t VALUES (3)"));
        Assert.Equal("3", first.Sql("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task Patroni_WithTheFilesOfClientAdd_Leads()
    {
        using var etcd = new InitializedMember(_folder);
        etcd.Etcdctl("client", "add", "patroni", "--prefix=/service/demo/").Succeeded();
        string files = _folder.Combine("patroni");
        string tls = PatroniNode.TlsSettings($"{files}/ca.pem", $"{files}/client.pem", $"{files}/client-key.pem");

        PatroniNode node = Start("pg1", $"etcd3: {{{tls}, hosts: '{etcd.Endpoint}'}}");

        await WaitForAsync(node.LeadsAsync);
        await WaitForAsync(Lists(node, "pg1 Leader 1"));
        // It learns of this through its watch.
        node.Control(["pause"]).Succeeded();
        await WaitForAsync(async cancellation => (bool?)(await node.StateAsync(cancellation))?["pause"] == true);
        Assert.DoesNotContain("permission denied", node.Log, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        foreach (PatroniNode node in _nodes)
            node.Dispose();
        _folder.Dispose();
    }

    private PatroniNode Start(string name, string store)
    {
        var node = new PatroniNode(_folder.Path, name, store) { TtlSeconds = 10, RetrySeconds = 4 };
        _nodes.Add(node);
        node.Start();
        return node;
    }

    // The base backup of a new replica streams, too. A switchover before the replica itself does would leave the old leader ahead of it.
    private static Func<CancellationToken, Task<bool>> Streams(PatroniNode leader) => _ => Task.FromResult(
        leader.Sql("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name <> 'pg_basebackup'") == "1");

    // Patroni calls a node the leader as soon as it has the key; PostgreSQL's promotion ends a moment later.
    private static Func<CancellationToken, Task<bool>> TakesWrites(PatroniNode leader) =>
        _ => Task.FromResult(leader.Sql("SELECT pg_is_in_recovery()") == "f");

    private static Func<CancellationToken, Task<bool>> Has(PatroniNode node, int rows) =>
        _ => Task.FromResult(node.Sql("SELECT count(*) FROM t") == $"{rows}");

    private static Func<CancellationToken, Task<bool>> HeardEtcdAfter(PatroniNode node, long unixSeconds) =>
        async cancellation => (long?)(await node.StateAsync(cancellation))?["dcs_last_seen"] > unixSeconds;

    /// <summary>Whether <c>patronictl list</c> has these names, roles and timelines; a replica that has just begun shows no timeline yet.</summary>
    private static Func<CancellationToken, Task<bool>> Lists(PatroniNode node, string members) => _ =>
    {
        ToolResult list = node.Control(["list", "-f", "json"]);
        return Task.FromResult(members == string.Join(
            ", ", JsonNode.Parse(list.Succeeded().Output)!.AsArray().Select(static member => $"{member!["Member"]} {member["Role"]} {member["TL"]}")));
    };

    private Task WaitForAsync(Func<CancellationToken, Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        Wait.UntilAsync(() => holds(Cancellation), what, () => string.Join('\n', _nodes.Select(node => $"{node.Name} said:\n{node.Log}")));
}
