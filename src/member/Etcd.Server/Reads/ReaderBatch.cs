using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Reads;

/// <summary>Readers that share one question to raft, and afterwards the work of resuming them.</summary>
/// <remarks>Each reader goes on inline, range and answer included, which may take long. So as long as readers are left there is one more
/// work item in the pool's queue: an idle thread helps, and no reader waits for a slow one.</remarks>
/// <param name="id">Of the question; not 0.</param>
internal sealed class ReaderBatch(ulong id, IExecutor executor) : IThreadPoolWorkItem
{
    private readonly List<WaitingReader> _readers = [];
    private List<ulong>? _laterIds;
    private EtcdError? _refusal;
    private int _next;
    private int _helpIsComing;

    public ulong Id => id;

    /// <summary>The readers may continue once everything up to this index is applied.</summary>
    public ulong Index { get; set; }

    /// <summary>How often the question was looked at and still open.</summary>
    public int Rounds { get; set; }

    /// <summary>The question is asked again under another id. Under the barrier's lock.</summary>
    public ulong AskAgainAs(ulong laterId)
    {
        Planted.Bug("ReadContextReused", ref laterId, wrong: id);
        (_laterIds ??= []).Add(laterId);
        return laterId;
    }

    /// <summary>The response to any of its questions serves: each was sent after the last reader had come.</summary>
    public bool WasAskedAs(ulong questionId) => questionId == id || _laterIds?.Contains(questionId) == true;

    /// <summary>Under the barrier's lock, and not after <see cref="Resume"/>.</summary>
    public void Add(WaitingReader reader) => _readers.Add(reader);

    /// <summary>Takes out the readers that came before the moment. Under the barrier's lock.</summary>
    public void TakeStartedBefore(long moment, List<WaitingReader> taken)
    {
        foreach (WaitingReader reader in _readers)
        {
            if (reader.StartedAt < moment && reader.TryClaim(id))
                taken.Add(reader);
        }
    }

    /// <summary>Resumes all readers, outside the loop that calls this.</summary>
    /// <param name="refusal">Why they may not read; null if they may.</param>
    public void Resume(EtcdError? refusal)
    {
        _refusal = refusal;
        executor.PostOrCarry(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        Volatile.Write(ref _helpIsComing, 0);
        WorkBatch.Begin();
        int position;
        while ((position = Interlocked.Increment(ref _next) - 1) < _readers.Count)
        {
            if (position + 1 < _readers.Count && Interlocked.Exchange(ref _helpIsComing, 1) == 0)
                executor.Post(this);
            WaitingReader reader = _readers[position];
            if (reader.TryClaim(id))
                reader.Complete(_refusal);
        }
        WorkBatch.End();
    }
}
