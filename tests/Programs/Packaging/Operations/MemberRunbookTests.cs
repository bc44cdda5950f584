namespace Packaging.Operations;

/// <summary>docs/operate/members.md and docs/operate/troubleshooting.md on lost members. The commands are read from the pages.</summary>
public sealed class MemberRunbookTests : IDisposable
{
    private readonly RunbookCluster _cluster = new("abc");

    [Fact]
    public async Task OneMemberLost_RemovedAndAdded_HasTheKeys()
    {
        await _cluster.StartAsync("abc");
        await _cluster.PutAsync("kept");
        _cluster.Lose("c");
        await _cluster.PutAsync("meanwhile");

        string id = (await _cluster.RepeatAsync(Runbook.Code("etcdctl member list"))).Split('\n').Single(static line => line.Contains(", c, ", StringComparison.Ordinal)).Split(',')[0];
        await _cluster.RepeatAsync(Runbook.Code("etcdctl member remove", ("ID", id)));
        await AddThirdMemberAsync();

        await _cluster.RepeatAsync(Runbook.Code("etcdctl endpoint health"));
        Assert.True(await _cluster.HasAsync('c', "kept") && await _cluster.HasAsync('c', "meanwhile"));
    }

    [Fact]
    public async Task MostMembersLost_NewClusterIsForced_KeepsTheKeysAndGrows()
    {
        await _cluster.StartAsync("abc");
        await _cluster.PutAsync("kept");
        _cluster.Lose("bc");
        Assert.Contains("kept\n", _cluster.Run(Runbook.Code("etcdctl --endpoints=URL get", ("URL", RunbookCluster.Url('a')), ("KEY", "kept"))), StringComparison.Ordinal);

        _cluster["a"].Stop();
        await _cluster.StartAsync("a", setting: Runbook.Code("ETCD_FORCE_NEW_CLUSTER"));
        Assert.Single(_cluster.Run(Runbook.Code("etcdctl member list")).Split('\n'), static line => line.Contains(", started, ", StringComparison.Ordinal));
        _cluster["a"].Stop();
        await _cluster.StartAsync("a");
        await AddThirdMemberAsync();

        Assert.True(await _cluster.HasAsync('c', "kept"));
    }

    public void Dispose() => _cluster.Dispose();

    private async Task AddThirdMemberAsync()
    {
        string printed = await _cluster.RepeatAsync(Runbook.Code("etcdctl member add", ("NAME", "c")));
        string[] settings = [.. printed.Split('\n').Where(static line => line.StartsWith("ETCD_", StringComparison.Ordinal))];
        Assert.Equal(4, settings.Length);
        _cluster.AddSettings('c', settings);
        _cluster.Launch('c');
        string id = printed.Split('\n').Single(static line => line.StartsWith("Member ", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        await _cluster.RepeatAsync(Runbook.Code("etcdctl member promote", ("ID", id)));
    }
}
