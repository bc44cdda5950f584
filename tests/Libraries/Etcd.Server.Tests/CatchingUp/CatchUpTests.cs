using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.CatchingUp;

/// <summary>A follower lacks entries that the leader's memory no longer has (docs/internals/catching-up.md).</summary>
public sealed class CatchUpTests : IAsyncDisposable
{
    private const int ValueBytes = 20_000;
    private const string Sending = "sending missed entries from the write-ahead log";

    private readonly LogLines _lines = new();
    private readonly TestCluster _cluster;
    private Member _leader = null!, _follower = null!;
    private bool _isOn = true;
    private int _keys;

    public CatchUpTests() => _cluster = new TestCluster
    {
        Log = _lines.Log,
        Settings = options => options with
        {
            SnapshotCount = 10,
            SnapshotCatchUpEntries = 2,
            WalSegmentBytes = 200_000,
            SnapshotPartBytes = 100_000,
            CatchesUpFromDisk = _isOn,
        },
    };

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Follower_ThatMissedLessThanTheDatabase_GetsOnlyThat()
    {
        await StartAsync();
        // On a busy disk the leader's snapshot comes late, and the entries are still in its memory.
        for (int round = 0; round == 0 || (round < 5 && Count(Sending) == 0); round++)
        {
            await MissAsync(50);
            await ReturnAsync();
        }
        Assert.Equal(0, _cluster.Network.SnapshotsDelivered);
        await Wait.UntilAsync(() => Count("sent the entries that another member had missed") > 0, "the end was not logged");
    }

    [Fact]
    public async Task Follower_ThatMissedManySmallEntries_GetsASnapshot()
    {
        await StartAsync(keys: 1);
        await MissAsync(300, valueBytes: 1);
        await ReturnAsync();
        Assert.Equal((1, 0), (_cluster.Network.SnapshotsDelivered, Count(Sending)));
    }

    [Fact]
    public async Task Switch_Off_SendsASnapshot()
    {
        _isOn = false;
        await StartAsync();
        await MissAsync(50);
        await ReturnAsync();
        Assert.Equal((1, 0), (_cluster.Network.SnapshotsDelivered, Count(Sending)));
    }

    [Fact]
    public async Task NextLeader_SendsWhatItWroteAsAFollower()
    {
        await StartAsync();
        await MissAsync(50);
        Member next = _cluster.Running.Values.Single(member => member != _leader && member != _follower);
        await _leader.MoveLeaderAsync(next.MemberId, CancellationToken.None);
        await ReturnAsync();
        Assert.Equal(0, _cluster.Network.SnapshotsDelivered);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Segment_DamagedOrDeleted_LeadsToASnapshot(bool isDeleted)
    {
        await StartAsync();
        await MissAsync(50);
        string name = _cluster.Running.Single(pair => pair.Value == _leader).Key;
        string segment = Directory.GetFiles(Path.Combine(_cluster.DataDirectory(name), "member", "wal"), "*.wal").Order().ToArray()[^4];
        using (IFile file = RealFileSystem.Instance.OpenFile(segment, FileOpenMode.ReadWrite))
            file.Write(100_000, "damage"u8);
        if (isDeleted)
            File.Delete(segment);
        await ReturnAsync();
        Assert.Equal((1, 1), (_cluster.Network.SnapshotsDelivered, Count("cannot read old entries for another member")));
    }

    /// <summary>Also with the switch off, and though a second snapshot would be cheaper: it would be overtaken too.</summary>
    [Fact]
    public async Task Snapshot_OvertakenByWrites_IsFollowedByEntries()
    {
        _isOn = false;
        await StartAsync();
        await MissAsync(50);
        int parts = 0;
        _cluster.Network.BeforePart = _ => ++parts == 2 ? PutAsync(100, ValueBytes) : Task.CompletedTask;
        _cluster.Network.Reconnect(_follower.MemberId);
        await Wait.UntilAsync(() => _cluster.Network.SnapshotsDelivered > 0, "no snapshot arrived");
        await _cluster.AssertSameStateAsync();
        Assert.Equal((1, 1), (_cluster.Network.SnapshotsDelivered, Count(Sending)));
    }

    [Fact]
    public async Task Snapshot_ThatBreaks_ResumesAtThatPart_AndIsCompressed()
    {
        _isOn = false;
        await StartAsync();
        await MissAsync(50);
        List<int> parts = [];
        _cluster.Network.BeforePart = bytes =>
        {
            parts.Add(bytes);
            return parts.Count is 5 or 6 ? throw new PeerCallException("connection reset by peer") : Task.CompletedTask;
        };
        await ReturnAsync();
        Assert.Equal((1, 1), (Count("sending merged snapshot"), Count("a database snapshot is interrupted")));
        Assert.Equal([parts[4], parts[4]], parts[5..7]);
        Assert.InRange(parts.Sum(), 1, 150 * ValueBytes / 10);
    }

    [Fact]
    public async Task Snapshot_WhoseReceiverRestarts_BeginsAgain()
    {
        _isOn = false;
        await StartAsync();
        await MissAsync(50);
        string name = _cluster.Running.Single(pair => pair.Value == _follower).Key;
        int parts = 0;
        _cluster.Network.BeforePart = async _ =>
        {
            if (++parts != 5)
                return;
            await _cluster.StopAsync(name);
            await _cluster.StartOneAsync(name, "");
        };
        _cluster.Network.Reconnect(_follower.MemberId);
        await Wait.UntilAsync(() => _cluster.Network.SnapshotsDelivered > 0, "no snapshot arrived");
        await _cluster.AssertSameStateAsync();
        Assert.Equal(2, Count("sending merged snapshot"));
    }

    [Fact]
    public async Task Snapshot_OfAFormerLeader_IsGivenUp()
    {
        _isOn = false;
        await StartAsync();
        await MissAsync(50);
        Member next = _cluster.Running.Values.Single(member => member != _leader && member != _follower);
        int parts = 0;
        _cluster.Network.BeforePart = _ => Interlocked.Increment(ref parts) == 5
            ? _leader.MoveLeaderAsync(next.MemberId, CancellationToken.None).AsTask()
            : Task.CompletedTask;
        await ReturnAsync();
        Assert.Equal(1, _cluster.Network.SnapshotsDelivered);
    }

    [Fact]
    public async Task Snapshot_ForAMemberWithoutTheFeature_GoesAsOneStream()
    {
        _isOn = false;
        _cluster.Network.Disguises = static (_, versions) =>
            versions with { Features = [.. versions.Features!.Except([Feature.SnapshotParts.Name])] };
        _cluster.Network.BeforePart = static _ => throw new PeerCallException("404 page not found");
        await StartAsync();
        await MissAsync(50);
        await ReturnAsync();
        Assert.Equal((1, 0), (_cluster.Network.SnapshotsDelivered, Count("a database snapshot is interrupted")));
    }

    [Fact]
    public async Task Snapshot_ThatANewMemberRejects_IsReportedByTheLeaderUntilItArrives()
    {
        _isOn = false;
        await StartAsync(keys: 30);
        _cluster.Network.BeforePart = static _ => throw new IOException("no space left on device");
        await _leader.ChangeMembershipAsync(new(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("d")]), CancellationToken.None);
        // Until it responds to questions, a leader would send it one stream instead of parts.
        ulong id = _leader.Cluster.Current.Members.Single(static member => member.IsLearner).Id;
        _cluster.Network.Loses = message => message.To == id;
        Member learner = await _cluster.StartOneAsync("d", TestCluster.InitialCluster("a", "b", "c", "d"), joins: true);
        _cluster.Network.Loses = static _ => false;

        HealthProblem? problem = null;
        await Wait.UntilAsync(() => (problem = Problems().FirstOrDefault()) is not null, "the leader reports nothing");
        Assert.Equal(($"cannot send a snapshot to the new member {id:x}", "no space left on device"), (problem!.Summary, problem.Cause));
        _cluster.Network.BeforePart = static _ => Task.CompletedTask;
        await learner.Ready;
        await _cluster.AssertSameStateAsync();
        Assert.Empty(Problems());

        // A busy machine may elect another leader.
        IEnumerable<HealthProblem> Problems() => _cluster.Running.Values.Where(member => member != learner)
            .SelectMany(static member => member.Health.Run().Single(static found => found.Check == "snapshot-transfer").Problems);
    }

    private int Count(string message) => _lines.Heads.Count(head => head.Message.StartsWith(message, StringComparison.Ordinal));

    private async Task StartAsync(int keys = 100)
    {
        await _cluster.StartAsync("a", "b", "c");
        _leader = await _cluster.WaitForLeaderAsync();
        _follower = _cluster.Running.Values.First(member => member != _leader);
        for (int i = 0; i < keys; i++)
        {
            await PutAsync(1, ValueBytes);
            // So that nobody falls behind before the test wants it.
            await _follower.ReadBarrierAsync(CancellationToken.None);
        }
        await _cluster.AssertSameStateAsync();
    }

    private Task MissAsync(int puts, int valueBytes = ValueBytes)
    {
        _cluster.Network.CutOff(_follower.MemberId);
        return PutAsync(puts, valueBytes);
    }

    private async Task ReturnAsync()
    {
        _cluster.Network.Reconnect(_follower.MemberId);
        await _cluster.AssertSameStateAsync();
    }

    private async Task PutAsync(int count, int valueBytes)
    {
        for (int i = 0; i < count; i++)
            await _leader.PutSoonAsync($"k{_keys++}", new string('v', valueBytes));
    }
}
