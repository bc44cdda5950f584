using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Loop;

/// <summary>Bytes of entries that raft has taken and the state machine has not applied yet. Member loop.</summary>
/// <remarks>A follower acknowledges what is on its disk, so nothing else holds a leader back from one that applies slowly.</remarks>
internal sealed class LogBacklog(long maxBytes)
{
    // Too high by entries that another leader replaced, until everything is applied once.
    private long _bytes;
    private int _openBatches;

    /// <summary>The last index that was handed to the log writer; 0 before the first.</summary>
    public ulong LastIndex { get; private set; }

    /// <summary>More entries must wait. Never while log and state machine are idle: only the next append can commit what is there.</summary>
    public bool IsFull => _bytes > maxBytes && _openBatches > 0;

    public void Saving(Message append)
    {
        _openBatches++;
        if (append.Snapshot is { IsEmpty: false } snapshot)
            (_bytes, LastIndex) = (0, snapshot.Metadata.Index);
        if (append.Entries.Count == 0)
            return;
        _bytes += append.PayloadBytes();
        LastIndex = append.Entries[^1].Index;
    }

    public void Saved() => _openBatches--;

    public void Applying() => _openBatches++;

    public void Applied(Message batch)
    {
        _openBatches--;
        _bytes = batch.Entries[^1].Index >= LastIndex ? 0 : Math.Max(0, _bytes - batch.PayloadBytes());
    }
}
