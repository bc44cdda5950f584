using Consumers.Scenario;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers.Programs;

/// <summary>Patroni with a primary and a replica of PostgreSQL. The primary stays the primary, and its rows reach the replica.</summary>
internal sealed class Patroni(int debian) : Consumer
{
    private PatroniNode _primary = null!, _replica = null!;
    private (int Primary, int Replica) _cycles;
    private int _tables;

    public override string Name => $"Patroni of Debian {debian}";

    /// <summary>Succeeds when both nodes have finished another cycle, in which the primary renews its lock.</summary>
    public override Task<bool> TryJobAsync(int number)
    {
        AssertNoLine(_primary.Log, "demot");
        AssertNoLine(_replica.Log, "promoted self");
        int primary = _primary.Log.AsSpan().Count("the leader with the lock"), replica = _replica.Log.AsSpan().Count("following a leader");
        bool hasAdvanced = primary > _cycles.Primary && replica > _cycles.Replica;
        if (hasAdvanced)
            _cycles = (primary, replica);
        return Task.FromResult(hasAdvanced);
    }

    public override async Task CheckAfterStageAsync(string stage)
    {
        Assert.Equal("", _primary.Sql($"CREATE TABLE t{++_tables} AS SELECT 1"));
        await Wait.UntilAsync(() => _replica.Sql($"TABLE t{_tables}") == "1", "the replica has the primary's row");
        // A new process lists the members before it logs in, and then begins at the first. Its login does not get past a silent one.
        if (stage == "swap" || (stage == "cut" && !Cluster.HasPassword))
            AssertControlWrites(stage);
    }

    protected override async Task StartAsync()
    {
        _primary = StartNode("primary");
        await Wait.UntilAsync(async () => await _primary.LeadsAsync(CancellationToken.None) ? null : _primary.Log);
        _replica = StartNode("replica");
    }

    private void AssertControlWrites(string note)
    {
        ToolResult edit = _primary.Control(["edit-config", "--force", "--quiet", $"--set=note={note}"]);
        Assert.True(edit.ExitCode == 0, $"patronictl fails:\n{string.Join('\n', edit.Error.Split('\n').TakeLast(5))}");
    }

    private PatroniNode StartNode(string role)
    {
        string tls = PatroniNode.TlsSettings(Cluster.CaFile, Cluster.Pair.Cert, Cluster.Pair.Key);
        string login = Cluster.HasPassword ? $", username: {Cluster.User}, password: {Cluster.Password}" : "";
        string scope = $"patroni{debian}", store = $"etcd3: {{hosts: '{Cluster.Endpoints}', {tls}{login}}}";
        PatroniNode node = Own(new PatroniNode(Shell.PathOf(""), $"{scope}-{role}", store) { Scope = scope, IsOfDebian13 = debian == 13 });
        node.Start();
        return node;
    }
}
