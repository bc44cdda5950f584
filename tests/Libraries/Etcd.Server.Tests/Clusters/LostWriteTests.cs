using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Writes that are in flight while the leader changes. Each put raises the revision by one, so a duplicate shows.</summary>
public sealed class LostWriteTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new()
    {
        Settings = static options => options with { SnapshotCount = 20, SnapshotCatchUpEntries = 5 },
    };

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Forwarded_AndDropped_AreAppliedOnceAndInOrder()
    {
        (Member leader, Member client, Member next) = await StartAsync();
        Task<long>[] puts = await PutAndLoseAsync(client, count: 3);

        await leader.MoveLeaderAsync(next.MemberId, CancellationToken.None);
        long newer = await client.PutAsync("newer");

        long[] older = await Task.WhenAll(puts);
        Assert.Equal([2, 3, 4, 5], older.Append(newer));
        await AssertRevisionAsync(5);
    }

    [Fact]
    public async Task AppendedByALeader_ThatIsCutOff_IsAppliedOnce()
    {
        (Member leader, Member other, _) = await StartAsync();
        _cluster.Network.Loses = message => message.From == leader.MemberId || message.To == leader.MemberId;
        Task<long> put = leader.PutAsync("k");
        await Wait.UntilAsync(() => other.LeaderId != 0 && other.LeaderId != leader.MemberId, "no other leader");

        _cluster.Network.Loses = static _ => false;

        Assert.Equal(2, await put);
        await AssertRevisionAsync(2);
    }

    [Fact]
    public async Task InTheNewLeadersLog_ButUnknownToItsMember_IsNotProposedAgain()
    {
        (Member leader, Member client, Member next) = await StartAsync();
        _cluster.Network.Loses = message => message.To == client.MemberId && message.Type == MessageType.App;
        Task<long> put = client.PutAsync("k");
        await Wait.UntilAsync(() => next.Kv.CurrentRevision == 2, "the write is not applied");
        await leader.MoveLeaderAsync(next.MemberId, CancellationToken.None);
        await Wait.UntilAsync(() => client.LeaderId == next.MemberId, "the new leader is unknown");

        _cluster.Network.Loses = static _ => false;

        Assert.Equal(2, await put);
        Assert.Equal(3, await client.PutAsync("newer"));
        await AssertRevisionAsync(3);
    }

    [Fact]
    public async Task InASnapshot_TimesOutAndIsNotProposedAgain()
    {
        (Member leader, Member client, Member next) = await StartAsync();
        _cluster.Network.Loses = message => message.To == client.MemberId && message.Type == MessageType.App;
        Task<long> put = client.PutAsync("k");
        await Wait.UntilAsync(() => next.Kv.CurrentRevision == 2, "the write is not applied");
        for (int i = 0; i < 100; i++)
            await leader.PutAsync("filler");
        _cluster.Network.Loses = static _ => false;
        await _cluster.AssertSameStateAsync();
        Assert.True(_cluster.Network.SnapshotsDelivered > 0);

        await leader.MoveLeaderAsync(next.MemberId, CancellationToken.None);

        await AssertTimesOutAsync(put);
        await AssertRevisionAsync(102);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task OldOrNewLeader_DoesNotCheckTheTerm_TimesOut(bool isOld)
    {
        _cluster.Network.Disguises =
            static (url, versions) => url == TestCluster.PeerUrl("c") ? versions with { Features = null } : versions;
        await StartAsync();
        (Member old, Member next) = isOld ? (_cluster["c"], _cluster["b"]) : (_cluster["b"], _cluster["c"]);
        await MakeLeaderAsync(old);
        Task<long>[] puts = await PutAndLoseAsync(_cluster["a"], count: 1);

        await MakeLeaderAsync(next);

        await AssertTimesOutAsync(puts[0]);
        await AssertRevisionAsync(1);
    }

    [Fact]
    public async Task Forwarded_DuringATransferThatFails_IsApplied()
    {
        (Member leader, Member client, Member next) = await StartAsync();
        var ordered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Network.Loses = message => message.Type == MessageType.TimeoutNow && (ordered.TrySetResult() || ordered.Task.IsCompleted);
        using var givingUp = new CancellationTokenSource();
        Task moving = leader.MoveLeaderAsync(next.MemberId, givingUp.Token).AsTask();
        await ordered.Task;

        Assert.Equal(2, await client.PutAsync("k"));

        await givingUp.CancelAsync();
        await moving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await AssertRevisionAsync(2);
    }

    private static async Task AssertTimesOutAsync(Task<long> put) => Assert.StartsWith(
        EtcdError.Timeout.Message, (await Assert.ThrowsAsync<EtcdException>(() => put)).Error.Message, StringComparison.Ordinal);

    private async Task<(Member Leader, Member First, Member Second)> StartAsync()
    {
        await _cluster.StartAsync("a", "b", "c");
        Member[] all = [.. _cluster.Running.Values];
        await Wait.UntilAsync(
            () => all.All(one => all.All(other => one.ConditionOf(other.MemberId).IsOurs is not null)), "capabilities are unknown");
        Member leader = await _cluster.WaitForLeaderAsync();
        Member[] followers = [.. all.Where(member => member != leader)];
        return (leader, followers[0], followers[1]);
    }

    private async Task MakeLeaderAsync(Member next)
    {
        if (await _cluster.WaitForLeaderAsync() is var leader && leader != next)
            await leader.MoveLeaderAsync(next.MemberId, CancellationToken.None);
        await _cluster.WaitForLeaderAsync();
    }

    private async Task<Task<long>[]> PutAndLoseAsync(Member follower, int count)
    {
        int lost = 0;
        _cluster.Network.Loses = message => message.Type == MessageType.Prop && message.From == follower.MemberId
            && Interlocked.Add(ref lost, message.Entries.Count) > 0;
        Task<long>[] puts = [.. Enumerable.Range(0, count).Select(i => follower.PutAsync($"k{i}"))];
        await Wait.UntilAsync(() => Volatile.Read(ref lost) >= count, "the writes are not forwarded");
        _cluster.Network.Loses = static _ => false;
        return puts;
    }

    private async Task AssertRevisionAsync(long revision)
    {
        await _cluster.AssertSameStateAsync();
        Assert.All(_cluster.Running.Values, member => Assert.Equal(revision, member.Kv.CurrentRevision));
    }
}
