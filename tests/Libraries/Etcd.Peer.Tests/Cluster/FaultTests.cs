using System.Buffers.Binary;
using System.Diagnostics;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>Members that are slow, dead, gone, moved or of another cluster.</summary>
public sealed class FaultTests
{
    private const int MessageBytes = 256 * 1024;

    private static readonly byte[] s_payload = new byte[MessageBytes];
    private static readonly string s_deadUrl = $"http://127.0.0.1:{Ports.Next()}";

    [Fact]
    public async Task Member_ThatCannotBeDialled_HearsItsPeerAndWarns()
    {
        PeerOptions options = TestNode.QuickOptions with { UnreachedTimeout = TimeSpan.FromMilliseconds(100) };
        await using TestNode leader = await TestNode.StartAsync(1, options: TestNode.QuickOptions);
        await using TestNode hidden = await TestNode.StartAsync(2, options: options);
        leader.Network.AddPeer(2, [s_deadUrl]);
        hidden.Network.AddPeer(1, [leader.Url]);
        await leader.WaitForStreamsAsync(hidden);
        leader.Network.Send(Append(to: 2, 1));
        await Wait.UntilAsync(() => hidden.Member.Received.Count == 1 && hidden.Log.Count("cannot be reached by a peer", hidden.Url) == 1);
    }

    [Fact]
    public async Task SlowPeer_TakesNothing_OthersGetEverything()
    {
        TestNode[] nodes = await TestNode.StartClusterAsync(2, TestNode.QuickOptions);
        TestNode node = nodes[0];
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream slow = await RawStream.OpenAsync(node, StreamKind.Append, from: 7, receiveBufferBytes: 4096);
        await node.WaitForStreamsAsync(nodes[1]);
        for (ulong i = 1; i <= 1000; i++)
        {
            node.Network.Send(Append(to: 7, i));
            node.Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 1, Commit = i });
        }
        await Wait.UntilAsync(() => nodes[1].Member.Received.Count == 1000);
        Assert.Equal(Enumerable.Range(1, 1000).Select(static i => (ulong)i), nodes[1].Member.Received.Select(static message => message.Commit));
        // Its connection is cut when nothing went through for the write timeout, and raft hears of it.
        await Wait.UntilAsync(() => node.Member.Unreachable.Contains(7ul) && node.Log.Count("lost TCP streaming connection", "remote-peer-id=7") > 0);
        Assert.DoesNotContain(2ul, node.Member.Unreachable);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task AppendBacklog_OfAPeer_DoesNotHoldUpItsHeartbeats()
    {
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { WriteTimeout = TimeSpan.FromSeconds(30), ReadTimeout = TimeSpan.FromSeconds(60) });
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream backlog = await RawStream.OpenAsync(node, StreamKind.Append, from: 7, receiveBufferBytes: 4096);
        using RawStream general = await RawStream.OpenAsync(node, StreamKind.General, from: 7);
        await Wait.UntilAsync(() => node.Log.Count("set message encoder") == 2);
        for (ulong i = 1; i <= 300; i++)
            node.Network.Send(Append(to: 7, i));
        var heartbeat = new Message { Type = MessageType.Heartbeat, From = 1, To = 7, Term = 3, Commit = 4 };
        node.Network.Send(heartbeat);
        byte[] expected = MessageCodec.Encode(heartbeat, WireDialect.Gogo);
        // One chunk of HTTP: its length and a line end, then the frame.
        byte[] chunk = await general.ReadAsync(4 + sizeof(ulong) + expected.Length);
        Assert.Equal((ulong)expected.Length, BinaryPrimitives.ReadUInt64BigEndian(chunk.AsSpan(4)));
        Assert.Equal(expected, chunk[(4 + sizeof(ulong))..]);
    }

    [Fact]
    public async Task FullQueue_OfOnePeer_DropsAndReports()
    {
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { WriteTimeout = TimeSpan.FromSeconds(60), ReadTimeout = TimeSpan.FromSeconds(60) });
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream slow = await RawStream.OpenAsync(node, StreamKind.General, from: 7, receiveBufferBytes: 4096);
        await Wait.UntilAsync(() => node.Log.Count("set message encoder") == 1);
        // More than the queue and the socket hold, by number and by bytes.
        for (ulong i = 0; i < 10_000; i++)
            node.Network.Send(new Message { Type = MessageType.Prop, From = 1, To = 7, Entries = [new Entry(0, 0, EntryType.Normal, s_payload)] });
        Assert.Contains(7ul, node.Member.Unreachable);
        Assert.Equal(1, node.Log.Count("dropped internal Raft message since sending buffer is full", "message-type=Prop"));
        Assert.Contains("etcd_network_peer_sent_failures_total{To=\"7\"}", node.MetricsText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DeadPeer_IsReportedAndNeverConnected()
    {
        await using TestNode node = await TestNode.StartAsync(1);
        node.Network.AddPeer(7, [s_deadUrl]);
        for (int i = 0; i < 200; i++)
            node.Network.Send(new Message { Type = MessageType.Vote, From = 1, To = 7, Term = 2 });
        await Wait.UntilAsync(() => node.Member.Unreachable.Contains(7ul));
        Assert.Null(node.Network.ConnectedFor(7));
        Assert.Empty(node.Member.Ended); // It never was there.
        Assert.Null(node.Network.ConnectedFor(8));
    }

    [Fact]
    public async Task ConnectedPeer_Ends_IsReported()
    {
        TestNode[] nodes = await TestNode.StartClusterAsync(2);
        // Who was never reached cannot be missed.
        await Wait.UntilAsync(() => nodes[0].Log.Count("established TCP streaming connection with remote peer", "stream-reader-type") == 2);
        Assert.Empty(nodes[0].Member.Ended);
        await nodes[1].DisposeAsync();
        await Wait.UntilAsync(() => nodes[0].Member.Ended.Contains(2ul));
        await nodes[0].DisposeAsync();
    }

    [Fact]
    public async Task SeveralUrls_FirstIsDead_TheSecondIsUsed()
    {
        TestNode[] nodes = [await TestNode.StartAsync(1), await TestNode.StartAsync(2)];
        nodes[0].Network.AddPeer(2, [s_deadUrl, nodes[1].Url]);
        nodes[1].Network.AddPeer(1, [nodes[0].Url]);
        await nodes[1].WaitForStreamsAsync(nodes[0]);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task UpdatePeer_ToWhereItReallyIs_Connects()
    {
        TestNode[] nodes = [await TestNode.StartAsync(1), await TestNode.StartAsync(2)];
        nodes[1].Network.AddPeer(1, [s_deadUrl]);
        nodes[0].Network.AddPeer(2, [nodes[1].Url]);
        nodes[1].Network.UpdatePeer(1, [nodes[0].Url]);
        await nodes[0].WaitForStreamsAsync(nodes[1]);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task RemovePeer_EndsItsStreams_AndItCanComeBack()
    {
        TestNode[] nodes = await TestNode.StartClusterAsync(2);
        await nodes[0].WaitForStreamsAsync(nodes[1]);
        // Who dials can be answered, a peer or not: so the other one lets go first.
        nodes[1].Network.RemovePeer(1);
        await Wait.UntilAsync(() => nodes[1].Log.Count("stopped remote peer", "remote-peer-id=1") == 1);
        nodes[0].Network.RemovePeer(2);
        await Wait.UntilAsync(() => nodes[0].Log.Count("stopped remote peer", "remote-peer-id=2") == 1);
        nodes[0].Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 1 });
        nodes[0].Network.AddPeer(2, [nodes[1].Url]);
        nodes[1].Network.AddPeer(1, [nodes[0].Url]);
        await Wait.UntilAsync(() => nodes[0].Log.Count("established TCP streaming connection", "stream-writer-type", "remote-peer-id=2 ") >= 4);
        nodes[0].Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 2 });
        await Wait.UntilAsync(() => !nodes[1].Member.Received.IsEmpty);
        Assert.Equal(2ul, nodes[1].Member.Received.First().Term);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task RemovedMember_IsToldSoOnce()
    {
        TestNode[] nodes = [await TestNode.StartAsync(1), await TestNode.StartAsync(2)];
        nodes[1].Member.Removed.Add(1);
        nodes[0].Network.AddPeer(2, [nodes[1].Url]);
        await Wait.UntilAsync(() => nodes[0].Member.ToldRemoved.Count >= 2);
        await Wait.UntilAsync(() => nodes[1].Log.Count("rejected stream from remote peer because it was removed") > 0);
        // Once per stream, however often it dials.
        Assert.Equal(2, nodes[0].Member.ToldRemoved.Count);
        Assert.All(nodes[0].Member.ToldRemoved, by => Assert.Equal($"2 at {nodes[1].Url}", by));
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task OtherCluster_NothingPasses_BothSaySo()
    {
        TestNode[] nodes = [await TestNode.StartAsync(1), await TestNode.StartAsync(2, clusterId: 0xc2)];
        nodes[0].Network.AddPeer(2, [nodes[1].Url]);
        nodes[1].Network.AddPeer(1, [nodes[0].Url]);
        nodes[0].Network.Send(new Message { Type = MessageType.Vote, From = 1, To = 2, Term = 2 });
        await Wait.UntilAsync(() => nodes[0].Log.Count("request cluster ID mismatch", "remote-peer-cluster-id=c2") > 0
            && nodes[0].Log.Count("request sent was ignored by remote peer due to cluster ID mismatch") > 0);
        await Wait.UntilAsync(() => nodes[0].Member.Unreachable.Contains(2ul));
        Assert.Empty(nodes[1].Member.Received);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task UnknownSender_BecomesARemote_AndCanBeAnswered()
    {
        TestNode[] nodes = [await TestNode.StartAsync(1), await TestNode.StartAsync(2)];
        // Node 2 joins and knows node 1; node 1's log does not have it yet.
        nodes[1].Network.AddPeer(1, [nodes[0].Url]);
        await Wait.UntilAsync(() => nodes[0].Log.Count("added new remote peer", "remote-peer-id=2") == 1);
        nodes[0].Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 6 });
        await Wait.UntilAsync(() => nodes[1].Member.Received.Count == 1);
        // The answer to the message arrives a moment after the message.
        await Wait.UntilAsync(() => nodes[0].Network.ConnectedFor(2) is not null);
        nodes[0].Network.AddPeer(2, [nodes[1].Url]);
        await nodes[0].WaitForStreamsAsync(nodes[1]);
        await TestNode.StopAllAsync(nodes);
    }

    [Fact]
    public async Task NewerStream_TakesThePlaceOfTheOlder()
    {
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { ReadTimeout = TimeSpan.FromSeconds(60) });
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream older = await RawStream.OpenAsync(node, StreamKind.General, from: 7);
        using RawStream newer = await RawStream.OpenAsync(node, StreamKind.General, from: 7);
        Assert.StartsWith("HTTP/1.1 200 OK", newer.Head, StringComparison.Ordinal);
        Assert.Equal("0\r\n\r\n"u8.ToArray(), await older.ReadAsync(5));
        node.Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 7, Term = 3 });
        Assert.Equal(40, (await newer.ReadAsync(40)).Length);
        // What was written to the older stream may be lost, so the member repeats its forwarded writes.
        await Wait.UntilAsync(() => node.Member.Unreachable.Contains(7ul));
    }

    [Fact]
    public async Task SilentStream_CarriesHeartbeatsOfItsOwn()
    {
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { ReadTimeout = TimeSpan.FromMilliseconds(150) });
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream append = await RawStream.OpenAsync(node, StreamKind.Append, from: 7);
        // Each is the byte 00. On a busy machine several share a chunk, so its length and line ends are skipped.
        for (int heartbeats = 0; heartbeats < 2;)
        {
            char next = (char)(await append.ReadAsync(1)).Single();
            Assert.Contains(next, "\0\r\n0123456789abcdef");
            heartbeats += next == 0 ? 1 : 0;
        }
    }

    [Fact]
    public async Task StreamThatSaysNothing_IsGivenUpAndDialledAgain()
    {
        using var silent = new SilentPeer();
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { ReadTimeout = TimeSpan.FromMilliseconds(200) });
        node.Network.AddPeer(7, [silent.Url]);
        await Wait.UntilAsync(() => node.Log.Count("lost TCP streaming connection with remote peer", "error=i/o timeout") >= 4);
        Assert.True(node.Log.Count("peer became inactive", "failed to read 7 on stream", "(i/o timeout)") > 0);
    }

    /// <summary>A load balancer accepts for a member that is dead, and closes.</summary>
    [Fact]
    public async Task ClosingPeer_UnderWrites_IsTriedLessAndLess_UntilItCalls()
    {
        using var closing = new ClosingPeer();
        await using TestNode node = await TestNode.StartAsync(1); // Tries again every 20 ms, and at the longest every 200 ms.
        node.Network.AddPeer(7, [closing.Url]);
        using var sending = new CancellationTokenSource();
        Task writes = SendAsync(node, sending.Token);
        await Wait.UntilAsync(() => closing.Accepted >= 10);
        await Task.Delay(TimeSpan.FromSeconds(2.5));
        long started = Stopwatch.GetTimestamp();
        int before = closing.Accepted;
        await Wait.UntilAsync(() => closing.Accepted > before + 20);
        // In a second it tries five times for each of two streams and the posted messages, and probes with each of two clients.
        Assert.True(Stopwatch.GetElapsedTime(started) > TimeSpan.FromSeconds(1), "it tried more than 20 times in a second");
        using (await RawStream.OpenAsync(node, StreamKind.General, from: 7))
        {
            int silent = closing.Accepted;
            await Wait.UntilAsync(() => closing.Accepted >= silent + 2);
        }
        await sending.CancelAsync();
        await writes;

        static async Task SendAsync(TestNode node, CancellationToken stopping)
        {
            while (!stopping.IsCancellationRequested)
            {
                node.Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 7, Term = 1 });
                await Task.Delay(5, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [Fact]
    public async Task PeerHeardAgainAfterSilence_ItsOldConnectionsAreCut()
    {
        // A network that was interrupted: the stream that the member once opened still looks open, and is of no use for minutes.
        await using TestNode node = await TestNode.StartAsync(1, options: TestNode.QuickOptions with { ReadTimeout = TimeSpan.FromMilliseconds(300) });
        using var peer = new SilentPeer();
        node.Network.AddPeer(7, ["http://127.0.0.1:1"]);
        using RawStream old = await RawStream.OpenAsync(node, StreamKind.General, from: 7);
        await Task.Delay(400); // It must be older than the silence is long.
        node.Network.UpdatePeer(7, [peer.Url]);
        await old.DrainAsync(); // It ends only if it is cut.
        await Wait.UntilAsync(() => node.Log.Count("lost TCP streaming connection", "stream-writer-type=stream Message") == 1);
    }

    private static Message Append(ulong to, ulong index) => new()
    {
        Type = MessageType.App,
        From = 1,
        To = to,
        Term = 1,
        LogTerm = 1,
        Index = index - 1,
        Entries = [new Entry(1, index, EntryType.Normal, s_payload)],
    };
}
