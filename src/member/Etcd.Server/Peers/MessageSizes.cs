using Etcd.Protocol.Raft;

namespace Etcd.Server.Peers;

/// <summary>What raft's messages count for in queues.</summary>
public static class MessageSizes
{
    /// <summary>The data of all its entries.</summary>
    public static long PayloadBytes(this Message message)
    {
        long bytes = 0;
        IReadOnlyList<Entry> entries = message.Entries;
        for (int i = 0; i < entries.Count; i++)
            bytes += entries[i].Data.Length;
        return bytes;
    }
}
