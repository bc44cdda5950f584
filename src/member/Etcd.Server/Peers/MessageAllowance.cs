using Etcd.Protocol.Raft;

namespace Etcd.Server.Peers;

/// <summary>The bound of one queue of raft's messages, in messages and in bytes. Thread-safe.</summary>
/// <remarks>A message without entries needs no bytes, so heartbeats and votes pass a queue that is full of data. The first message with
/// entries always fits, however large it is.</remarks>
public sealed class MessageAllowance(int maxMessages, Func<long> maxBytes)
{
    private int _messages;
    private long _bytes;

    public int Messages => Volatile.Read(ref _messages);

    /// <summary>Of the entries in the queue.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <returns>False if the queue is full: drop the message, as the network might have done.</returns>
    public bool TryTake(Message message)
    {
        long size = message.PayloadBytes();
        int messages = Interlocked.Increment(ref _messages);
        long bytes = size == 0 ? 0 : Interlocked.Add(ref _bytes, size);
        if (messages <= maxMessages && (bytes == size || bytes <= maxBytes()))
            return true;
        Release(size);
        return false;
    }

    /// <summary>A message that was let in has left the queue.</summary>
    public void Release(Message message) => Release(message.PayloadBytes());

    private void Release(long size)
    {
        Interlocked.Decrement(ref _messages);
        if (size > 0)
            Interlocked.Add(ref _bytes, -size);
    }
}
