using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Clusters;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Joining;

/// <summary>Members that begin with different data do not serve side by side.</summary>
public sealed class DifferentDataTests : IAsyncDisposable
{
    private readonly LogLines _lines = new();
    private readonly TestCluster _source = new();
    private readonly TestCluster _cluster;

    public DifferentDataTests() => _cluster = new TestCluster { Log = _lines.Log };

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _source.DisposeAsync();
    }

    [Fact]
    public async Task Members_EachFromItsOwnSnapshot_ServeNothingAndRaiseTheAlarm()
    {
        foreach (string name in new[] { "a", "b", "c" })
            await _cluster.RestoreAsync(name, await SnapshotWithAsync(name));
        Member[] members = [await StartAsync("a"), await StartAsync("b"), await StartAsync("c")];
        await Wait.UntilAsync(() => members.All(static member => member.DiffersFromPeers && member.Alarms.HasCorrupt), "no alarm");
        Assert.All(members, static member => Assert.Equal(Readiness.HasData, member.Readiness));
        Assert.Contains(_lines.All, static line => line.Contains("(this member): revision", StringComparison.Ordinal) && line.Contains("delete nothing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RestoredMember_MeetsAnEmptyQuorum_KeepsItsDataAndStopsTheWrites(bool differsInUsersOnly)
    {
        await _cluster.RestoreAsync("a", differsInUsersOnly ? await SnapshotWithRoleAsync() : await SnapshotWithAsync("precious"));
        Member b = await StartAsync("b"), c = await StartAsync("c");
        await Wait.UntilAsync(() => b.IsReady && c.IsReady, "no quorum");
        Member restored = await StartAsync("a");
        await Wait.UntilAsync(() => b.Alarms.HasCorrupt, "no alarm");
        Assert.Equal((Readiness.HasData, false), (restored.Readiness, restored.Stopped.IsCompleted));
    }

    [Fact]
    public async Task EmptyMember_MeetsARestoredQuorum_ExitsAndTheOthersGoOn()
    {
        string snapshot = await SnapshotWithAsync("precious");
        await _cluster.RestoreAsync("a", snapshot);
        await _cluster.RestoreAsync("b", snapshot);
        Member a = await StartAsync("a"), b = await StartAsync("b");
        await Wait.UntilAsync(() => a.IsReady && b.IsReady, "no quorum");
        Member empty = await StartAsync("c");
        string fix = (await empty.RefusalAsync()).Fix;
        Assert.StartsWith(
            "c (this member): revision 1, 0 keys; a: revision 2, 1 keys; b: revision 2, 1 keys; ", fix, StringComparison.Ordinal);
        Assert.Contains("#if-the-members-differ. Otherwise, replace this member", fix, StringComparison.Ordinal);
        Assert.False(empty.IsReady);
        await _cluster.StopAsync("c");
        await a.PutSoonAsync("k");
    }

    [Fact]
    public async Task Member_ThatExitedForAnOlderSnapshot_ExitsAtItsNextStartToo()
    {
        await RestoreWithAnOlderMemberAsync();
        await (await StartAsync("c")).RefusalAsync();
        await _cluster.StopAsync("c");

        Member again = await StartAsync("c");

        Assert.EndsWith("found data inconsistency with peers", (await again.RefusalAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_FromAnOlderSnapshot_ExitsAlsoIfHashesTakeTooLong()
    {
        _cluster.Network.DelaysHash = static (_, token) => Task.Delay(Timeout.Infinite, token);
        await RestoreWithAnOlderMemberAsync();

        Member older = await StartAsync("c");

        string fix = (await older.RefusalAsync()).Fix;
        Assert.StartsWith("c (this member): revision 2, 1 keys; a: revision 3", fix, StringComparison.Ordinal);
        Assert.Contains(_lines.All, static line => line.Contains("compared only this member's revision", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_ThatExitedForAnotherHash_DoesNotPassByItsRevisionAtItsNextStart()
    {
        await RestoreOtherContentAsync("c");
        await StartQuorumAsync(await SnapshotWithAsync("same-revision"));
        await (await StartAsync("c")).RefusalAsync();
        await _cluster.StopAsync("c");
        var hashesAreQuick = new TaskCompletionSource();
        int questions = 0;
        _cluster.Network.DelaysHash = (_, token) =>
        {
            Interlocked.Increment(ref questions);
            return hashesAreQuick.Task.WaitAsync(token);
        };

        Member again = await StartAsync("c");
        // Two before raft starts, two that time out, and the next round.
        await Wait.UntilAsync(() => again.IsReady || Volatile.Read(ref questions) > 4, "no second round");

        Assert.Equal((false, true), (again.IsReady, again.DiffersFromPeers));
        hashesAreQuick.SetResult();
        Assert.EndsWith("found data inconsistency with peers", (await again.RefusalAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_FromASnapshotWithAnotherCompaction_Exits()
    {
        await SnapshotWithAsync("first");
        string snapshot = await SnapshotWithAsync("second");
        await StartQuorumAsync(snapshot);
        await _source["s"].CompactAsync(2);
        await _cluster.RestoreAsync("c", _source.Save("s"));

        Member other = await StartAsync("c");

        Assert.EndsWith("found data inconsistency with peers", (await other.RefusalAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_WithAnotherHash_ExitsAlsoIfTheNewestRevisionIsCompacted()
    {
        await RestoreOtherContentAsync("c");
        await StartQuorumAsync(await SnapshotWithAsync("same-revision"));
        await _cluster["a"].CompactAsync(await _cluster["a"].PutSoonAsync("k"));
        // Until this member has compacted, too.
        _cluster.Network.DelaysHash = (_, _) => Wait.UntilAsync(
            () => _lines.All.Count(static line => line.Contains("finished scheduled compaction", StringComparison.Ordinal)) == 3,
            "no compaction");

        Member other = await StartAsync("c");

        Assert.EndsWith("found data inconsistency with peers", (await other.RefusalAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_FromOneSnapshot_AllServe()
    {
        string snapshot = await SnapshotWithAsync("k");
        foreach (string name in new[] { "a", "b", "c" })
            await _cluster.RestoreAsync(name, snapshot);
        Member[] members = [await StartAsync("a"), await StartAsync("b"), await StartAsync("c")];
        await Wait.UntilAsync(() => members.All(static member => member.IsReady), "not all serve");
        Assert.Equal(3, await members[0].PutSoonAsync("k"));
    }

    [Fact]
    public async Task Member_RestoredUnderAnotherPeerUrl_NamesTheCommandThatUpdatesIt()
    {
        await _cluster.StartAsync("a");
        await _cluster.StopAsync("a");
        Member moved = await _cluster.StartOneAsync("a", "", settings: static options => options with { PeerUrls = ["http://new:2380"] });
        await Wait.UntilAsync(() => moved.IsReady, "it does not serve");
        Assert.Single(_lines.All, line => line.EndsWith($"member update {moved.MemberId:x} --peer-urls=http://new:2380", StringComparison.Ordinal));
    }

    private Task<Member> StartAsync(string name) => _cluster.StartOneAsync(name, Backups.Three);

    /// <summary>a and b serve; c has not started.</summary>
    private async Task RestoreWithAnOlderMemberAsync()
    {
        await _cluster.RestoreAsync("c", await SnapshotWithAsync("old"));
        await StartQuorumAsync(await SnapshotWithAsync("new"));
    }

    /// <summary>At the revision of the first <see cref="SnapshotWithAsync"/>.</summary>
    private async Task RestoreOtherContentAsync(string name)
    {
        await using var other = new TestCluster();
        await other.StartAsync("s");
        await other["s"].PutSoonAsync("other");
        await _cluster.RestoreAsync(name, other.Save("s"));
    }

    private async Task StartQuorumAsync(string snapshot)
    {
        await _cluster.RestoreAsync("a", snapshot);
        await _cluster.RestoreAsync("b", snapshot);
        Member a = await StartAsync("a"), b = await StartAsync("b");
        await Wait.UntilAsync(() => a.IsReady && b.IsReady, "no quorum");
    }

    /// <summary>Each has the keys of those before it.</summary>
    private async Task<string> SnapshotWithAsync(string key)
    {
        if (_source.Running.Count == 0)
            await _source.StartAsync("s");
        await _source["s"].PutSoonAsync(key);
        return _source.Save("s");
    }

    private async Task<string> SnapshotWithRoleAsync()
    {
        await _source.StartAsync("s");
        byte[] request = new AuthRoleAddRequest { Name = "r" }.ToByteArray();
        Assert.Null((await _source["s"].ProposeAsync(RequestKind.AuthRoleAdd, request, Identity.None, CancellationToken.None)).Error);
        return _source.Save("s");
    }
}
