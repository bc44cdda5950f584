using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;
using Etcd.Store.V2;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>Databases on their way: whatever happens, one report and one release.</summary>
public sealed class SnapshotTests : IAsyncLifetime
{
    private TestNode[] _nodes = [];
    private int _released;

    public async ValueTask InitializeAsync() => _nodes = await TestNode.StartClusterAsync(2);

    public async ValueTask DisposeAsync() => await TestNode.StopAllAsync(_nodes);

    [Fact]
    public async Task Send_Database_ArrivesWholeBeforeItsMessage()
    {
        byte[] database = new byte[3_000_000];
        new Random(1).NextBytes(database);
        bool wasThere = false;
        _nodes[1].Member.OnMessage = message => wasThere |= message.Type == MessageType.Snap && _nodes[1].Member.Databases.ContainsKey(77);
        _nodes[0].Network.SendSnapshot(Snapshot(database));
        await ReportedAsync(succeeded: true);
        Assert.Equal(database, _nodes[1].Member.Databases[77]);
        Message received = Assert.Single(_nodes[1].Member.Received, static message => message.Type == MessageType.Snap);
        Assert.Equal(new V2Store().Save(), received.Snapshot!.Data.ToArray());
        Assert.Equal((77ul, 3ul), (received.Snapshot.Metadata.Index, received.Snapshot.Metadata.Term));
        Assert.True(wasThere);
        Assert.Contains("etcd_network_snapshot_send_success{To=\"2\"} 1", _nodes[0].MetricsText, StringComparison.Ordinal);
        Assert.Contains("etcd_network_snapshot_receive_success{From=\"1\"} 1", _nodes[1].MetricsText, StringComparison.Ordinal);
        Assert.Contains("etcd_network_snapshot_send_inflights_total{To=\"2\"} 0", _nodes[0].MetricsText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Send_InParts_TellsTheSenderWhatBecameOfEach()
    {
        byte[] part = new byte[SnapshotPart.MostEncodedBytes];
        new Random(1).NextBytes(part);
        FakeMember receiver = _nodes[1].Member;
        _nodes[0].Network.SendSnapshot(Snapshot([]) with
        {
            TrySendPartsAsync = async (post, token) =>
            {
                Assert.False(await post(part, token));
                receiver.OnPart = static _ => throw new IOException("no space left on device");
                PeerCallException failure = await Assert.ThrowsAsync<PeerCallException>(() => post(part, token));
                Assert.Contains("no space left on device", failure.Message, StringComparison.Ordinal);
                receiver.OnPart = bytes => new SnapshotPart(1, 77, (receiver.Databases[77] = bytes).Length, 0, bytes.Length, 0);
                return await post(part, token);
            },
        });
        await ReportedAsync(succeeded: true);
        Assert.Equal(part, receiver.Databases[77]);
        Assert.Single(receiver.Received, static message => message.Type == MessageType.Snap);
        Assert.Contains("etcd_network_snapshot_receive_success{From=\"1\"} 1", _nodes[1].MetricsText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Send_PartGetsNoResponseInTime_IsGivenUpEarly_AndGetsLongerNextTime()
    {
        await UseShortTimeoutsAsync();
        FakeMember receiver = _nodes[1].Member;
        receiver.PartTime = TimeSpan.FromSeconds(3);
        receiver.OnPart = bytes => new SnapshotPart(1, 77, (receiver.Databases[77] = bytes).Length, 0, bytes.Length, 0);
        _nodes[0].Network.SendSnapshot(Snapshot([]) with
        {
            TrySendPartsAsync = async (post, token) =>
            {
                await Assert.ThrowsAsync<PeerCallException>(() => post(new byte[1], token));
                while (await Record.ExceptionAsync(() => post(new byte[1], token)) is not null)
                    token.ThrowIfCancellationRequested();
                return true;
            },
        });
        await ReportedAsync(succeeded: true);
    }

    [Fact]
    public async Task Send_MessageWithoutItsParts_DoesNotReachRaft()
    {
        _nodes[0].Network.SendSnapshot(Snapshot([]) with { TrySendPartsAsync = static (_, _) => Task.FromResult(true) });
        await ReportedAsync(succeeded: false);
        Assert.Equal(1, _nodes[0].Log.Count("failed to send database snapshot", "the receiver no longer has the database"));
        Assert.Empty(_nodes[1].Member.Received);
    }

    [Fact]
    public async Task Send_ReceiversDiskFails_IsReported()
    {
        await _nodes[0].WaitForStreamsAsync(_nodes[1]);
        _nodes[1].Member.DiskError = new IOException("no space left on device");
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
        await ReportedAsync(succeeded: false);
        Assert.Equal(1, _nodes[0].Log.Count("failed to send database snapshot", "failed to save KV snapshot (no space left on device)"));
        Assert.NotNull(_nodes[0].Network.ConnectedFor(2));
        Assert.Empty(_nodes[1].Member.Received);
    }

    [Fact]
    public async Task Send_BreaksOffInTheMiddle_LeavesNothing()
    {
        OutgoingSnapshot broken = Snapshot(new byte[1000]) with
        {
            WriteDatabaseAsync = static async (stream, cancellationToken) =>
            {
                await stream.WriteAsync(new byte[200_000], cancellationToken);
                await stream.FlushAsync(cancellationToken);
                throw new IOException("the disk is gone");
            },
        };
        _nodes[0].Network.SendSnapshot(broken);
        await ReportedAsync(succeeded: false);
        await Wait.UntilAsync(() => _nodes[1].MetricsText.Contains("etcd_network_snapshot_receive_failures{From=\"1\"} 1", StringComparison.Ordinal));
        Assert.Empty(_nodes[1].Member.Databases);
        Assert.Empty(_nodes[1].Member.Received);
    }

    [Fact]
    public async Task Send_AfterSeveralThatBroke_ArrivesAsIfNothingHadBeen()
    {
        OutgoingSnapshot broken = Snapshot(new byte[1]) with { WriteDatabaseAsync = static (_, _) => throw new IOException("the disk is gone") };
        int Failures() => _nodes[0].Log.Count("failed to send database snapshot");
        // One is taken only once the last has ended, a moment after its report.
        await Wait.UntilAsync(() =>
        {
            _nodes[0].Network.SendSnapshot(broken);
            return Failures() >= 4;
        });
        await Wait.UntilAsync(() => _nodes[0].MetricsText.Contains(
            $"etcd_network_snapshot_send_failures{{To=\"2\"}} {Failures()}\n", StringComparison.Ordinal));
        await Wait.UntilAsync(() =>
        {
            _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
            return _nodes[0].Member.SnapshotReports.Any(static report => report.Succeeded);
        });
    }

    [Fact]
    public async Task Send_ReceiverStalls_IsGivenUp()
    {
        await UseShortTimeoutsAsync();
        var never = new TaskCompletionSource();
        _nodes[1].Member.DiskGate = never.Task;
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[50_000_000]));
        await ReportedAsync(succeeded: false);
        Assert.Equal(1, _nodes[0].Log.Count("failed to send database snapshot", "error=i/o timeout"));
        never.SetResult();
    }

    [Fact]
    public async Task Send_ReceiverRefusesTheMessage_IsReported()
    {
        _nodes[1].Member.Refusal = MessageRefusal.SenderRemoved;
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
        await ReportedAsync(succeeded: false);
    }

    [Fact]
    public async Task Send_WhileOneIsOnItsWay_IsRefused()
    {
        var gate = new TaskCompletionSource();
        _nodes[1].Member.DiskGate = gate.Task;
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
        Assert.Equal((2ul, false), Assert.Single(_nodes[0].Member.SnapshotReports));
        gate.SetResult();
        await Wait.UntilAsync(() => _nodes[0].Member.SnapshotReports.Count == 2);
        Assert.Equal((2ul, true), _nodes[0].Member.SnapshotReports.Last());
        Assert.Equal(2, Volatile.Read(ref _released));
    }

    [Fact]
    public async Task Send_ToNobody_IsReported()
    {
        OutgoingSnapshot snapshot = Snapshot(new byte[100]);
        _nodes[0].Network.SendSnapshot(snapshot with { Message = snapshot.Message with { To = 9 } });
        Assert.Equal((9ul, false), Assert.Single(_nodes[0].Member.SnapshotReports));
        Assert.Equal(1, Volatile.Read(ref _released));
        await Task.CompletedTask;
    }

    [Fact]
    public async Task Stop_WhileASnapshotIsOnItsWay_EndsIt()
    {
        var never = new TaskCompletionSource();
        _nodes[1].Member.DiskGate = never.Task;
        _nodes[0].Network.SendSnapshot(Snapshot(new byte[100]));
        await Wait.UntilAsync(() => _nodes[1].Log.Count("receiving database snapshot") == 1);
        await _nodes[0].Network.StopAsync();
        await ReportedAsync(succeeded: false);
        never.SetResult();
    }

    private async Task UseShortTimeoutsAsync()
    {
        await TestNode.StopAllAsync(_nodes);
        _nodes = await TestNode.StartClusterAsync(2, TestNode.QuickOptions);
    }

    private async Task ReportedAsync(bool succeeded)
    {
        await Wait.UntilAsync(() => !_nodes[0].Member.SnapshotReports.IsEmpty);
        Assert.Equal((2ul, succeeded), Assert.Single(_nodes[0].Member.SnapshotReports));
        Assert.Equal(1, Volatile.Read(ref _released));
    }

    private OutgoingSnapshot Snapshot(byte[] database) => new(
        new Message
        {
            Type = MessageType.Snap,
            From = 1,
            To = 2,
            Term = 3,
            Snapshot = new Snapshot(new SnapshotMetadata(new ConfState { Voters = [1, 2] }, 77, 3), Data: default),
        },
        new V2Store().Capture(),
        database.Length,
        async (stream, cancellationToken) =>
        {
            for (int start = 0; start < database.Length; start += 64 * 1024)
                await stream.WriteAsync(database.AsMemory(start, Math.Min(64 * 1024, database.Length - start)), cancellationToken);
        },
        () => Interlocked.Increment(ref _released));
}
