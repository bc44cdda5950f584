using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Loop;

/// <summary>Bytes of entries that raft has taken, until they are both applied and saved. Member loop.</summary>
/// <remarks>A follower acknowledges what is on its disk, so nothing else holds a leader back from one that applies slowly.</remarks>
internal sealed class LogBacklog(Func<long> maxBytes)
{
    /// <summary>Memory of an append that waits for the disk, with its responses and without its entries.</summary>
    private const int BytesPerMessage = 512;

    /// <summary>A working disk leaves fewer appends waiting, so these are not counted.</summary>
    private static int FreeMessages => Limit.Of(64, least: 1);

    private readonly Queue<(ulong LastIndex, long Bytes)> _appends = new();
    private int _openAppends, _openBatches;
    private (ulong Term, ulong Vote) _promise;

    /// <summary>Too high by entries that another leader replaced, until their indexes or all entries are applied.</summary>
    public long Bytes { get; private set; }

    /// <summary>Of the entries that the log writer has; raft's storage does not count them yet.</summary>
    public long UnsavedBytes { get; private set; }

    /// <summary>Of the messages that pile up while the disk hangs.</summary>
    public long MessageBytes => (long)Math.Max(_openAppends - FreeMessages, 0) * BytesPerMessage;

    /// <summary>The last index that was handed to the log writer; 0 before the first.</summary>
    public ulong LastIndex { get; private set; }

    /// <summary>More entries must wait. Never while log and state machine are idle: only the next append can commit what is there.</summary>
    public bool IsFull => _openAppends + _openBatches > 0 && Bytes + MessageBytes > maxBytes();

    /// <summary>Whether all that the append promises is on disk already: it has at most a new commit index, and acknowledgements.</summary>
    public bool IsDurable(Message append) =>
        _openAppends == 0 && append.Entries.Count == 0 && append.Snapshot is null
        && (append.Term == 0 || (append.Term, append.Vote) == _promise)
        && append.Responses.All(static response => response.Type == MessageType.AppResp && response.To != response.From);

    public void Saving(Message append)
    {
        _openAppends++;
        if (append.Term != 0)
            _promise = (append.Term, append.Vote);
        if (append.Snapshot is { IsEmpty: false } snapshot)
        {
            LastIndex = snapshot.Metadata.Index;
            Release(LastIndex);
        }
        if (append.Entries.Count == 0)
            return;
        long bytes = append.PayloadBytes();
        (Bytes, UnsavedBytes, LastIndex) = (Bytes + bytes, UnsavedBytes + bytes, append.Entries[^1].Index);
        _appends.Enqueue((LastIndex, bytes));
    }

    public void Saved(Message append)
    {
        _openAppends--;
        UnsavedBytes -= append.PayloadBytes();
        Invariant.Holds(_openAppends >= 0 && UnsavedBytes >= 0, "the log writer saved more than it was given");
    }

    public void Applying() => _openBatches++;

    public void Applied()
    {
        _openBatches--;
        Invariant.Holds(_openBatches >= 0, "the apply loop applied more than it was given");
    }

    /// <summary>The entries up to that index are applied and saved, or a snapshot has replaced them.</summary>
    public void Release(ulong index)
    {
        while (_appends.TryPeek(out (ulong LastIndex, long Bytes) oldest) && index >= Math.Min(oldest.LastIndex, LastIndex))
            Bytes -= _appends.Dequeue().Bytes;
    }
}
