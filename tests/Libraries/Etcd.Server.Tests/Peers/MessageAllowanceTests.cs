using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Tests.Peers;

public sealed class MessageAllowanceTests
{
    private static readonly Message s_heartbeat = new() { Type = MessageType.Heartbeat };
    private static readonly Message s_large = new() { Type = MessageType.App, Entries = [new Entry(1, 1, EntryType.Normal, new byte[500])] };

    [Fact]
    public void TryTake_QueueFullOfBytes_LetsOnlyMessagesWithoutEntriesIn()
    {
        var allowance = new MessageAllowance(maxMessages: 2, maxBytes: static () => 100);
        Assert.True(allowance.TryTake(s_large));
        Assert.False(allowance.TryTake(s_large));
        Assert.True(allowance.TryTake(s_heartbeat));
        Assert.False(allowance.TryTake(s_heartbeat));
        allowance.Release(s_large);
        Assert.True(allowance.TryTake(s_large));
    }
}
