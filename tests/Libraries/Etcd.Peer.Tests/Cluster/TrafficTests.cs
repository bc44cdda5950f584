using Etcd.Protocol.Raft;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>Messages between members over real sockets.</summary>
public sealed class TrafficTests : IAsyncLifetime
{
    private TestNode[] _nodes = [];

    public async ValueTask InitializeAsync() => _nodes = await TestNode.StartClusterAsync(3);

    public async ValueTask DisposeAsync() => await TestNode.StopAllAsync(_nodes);

    [Fact]
    public async Task Send_ManyMessagesOfBothKinds_ArriveInOrderPerStream()
    {
        // With the short times, a busy machine breaks a stream, and what is on it is lost.
        await TestNode.StopAllAsync(_nodes);
        TimeSpan patience = TimeSpan.FromMinutes(1);
        _nodes = await TestNode.StartClusterAsync(2, new PeerOptions { DialTimeout = patience, ReadTimeout = patience, WriteTimeout = patience });
        (TestNode one, TestNode two) = (_nodes[0], _nodes[1]);
        await one.WaitForStreamsAsync(two);
        for (ulong i = 1; i <= 2000; i++)
        {
            one.Network.Send(Append(i));
            one.Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 3, Commit = i });
        }
        await Wait.UntilAsync(() => two.Member.Received.Count == 4000);
        Message[] received = [.. two.Member.Received];
        Message[] appends = [.. received.Where(static message => message.Type == MessageType.App)];
        Assert.Equal(Enumerable.Range(1, 2000).Select(static i => (ulong)i), appends.Select(static message => message.Entries[0].Index));
        Assert.All(appends, static message => Assert.Equal((1ul, 2ul, 3ul, 3ul), (message.From, message.To, message.Term, message.LogTerm)));
        Assert.All(appends, static message => Assert.Equal(BitConverter.GetBytes(message.Index), message.Entries[0].Data.ToArray()));
        Assert.Equal(
            Enumerable.Range(1, 2000).Select(static i => (ulong)i),
            received.Where(static message => message.Type == MessageType.Heartbeat).Select(static message => message.Commit));
        Assert.Empty(one.Member.Unreachable);
    }

    [Fact]
    public async Task Send_BeforeStreamsAreOpen_TakesThePipeline()
    {
        await using TestNode late = await TestNode.StartAsync(9);
        // One side only: node 9 does not know node 1 and opens no stream to it.
        _nodes[0].Network.AddPeer(9, [late.Url]);
        _nodes[0].Network.Send(new Message { Type = MessageType.Vote, From = 1, To = 9, Term = 5 });
        await Wait.UntilAsync(() => late.Member.Received.Count == 1);
        Assert.Equal(5ul, late.Member.Received.Single().Term);
    }

    [Fact]
    public async Task Restart_OfAListener_StreamsComeBackByThemselves()
    {
        (TestNode one, TestNode two) = (_nodes[0], _nodes[1]);
        await one.WaitForStreamsAsync(two);
        await two.WaitForStreamsAsync(one);
        await two.StopListeningAsync();
        await Wait.UntilAsync(() => one.Network.ConnectedFor(2) is null);
        await two.ListenAgainAsync();
        await Wait.UntilAsync(() => one.Network.ConnectedFor(2) is not null);
        await Wait.UntilAsync(() =>
        {
            two.Network.Send(new Message { Type = MessageType.Heartbeat, From = 2, To = 1, Term = 8 });
            return one.Member.Received.Any(static message => message.Term == 8);
        });
        Assert.True(one.Log.Count("peer became inactive") > 0 && one.Log.Count("lost TCP streaming connection with remote peer") > 0);
    }

    private static Message Append(ulong index) => new()
    {
        Type = MessageType.App,
        From = 1,
        To = 2,
        Term = 3,
        LogTerm = 3,
        Index = index - 1,
        Entries = [new Entry(3, index, EntryType.Normal, BitConverter.GetBytes(index - 1))],
        Commit = index - 1,
    };
}
