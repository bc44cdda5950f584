using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Loop;
using Etcd.Wal.Indexing;

namespace Etcd.Server.CatchingUp;

/// <summary>Reads old entries from the log's segments, so that raft never waits for the disk. A loop of its own.</summary>
internal sealed class EntryReader : IDisposable
{
    private readonly EntryIndex _index;
    private readonly LoopInbox _raft;
    private readonly Logger _log;
    private readonly IOwnerLoop _loop;
    private readonly BatchQueue<(ulong MemberId, ulong First, ulong Last)> _requests;

    public EntryReader(EntryIndex index, LoopInbox raft, IExecutor executor, Action<Exception> failed, Logger log)
    {
        (_index, _raft, _log) = (index, raft, log);
        _loop = executor.NewLoop("etcd-catch-up", failed);
        _requests = new(_loop.Wake);
    }

    public void Start() => _loop.Start(Step);

    /// <summary>Ends with one <see cref="LoopEvent.EntriesRead"/>. Any thread.</summary>
    public void Request(ulong memberId, ulong first, ulong last) => _requests.Add((memberId, first, last));

    public void Dispose() => _loop.Dispose();

    private void Step()
    {
        foreach ((ulong memberId, ulong first, ulong last) in _requests.TakeAll())
            _raft.Tell(new LoopEvent.EntriesRead(memberId, Read(memberId, first, last) ?? []));
    }

    private Entry[]? Read(ulong memberId, ulong first, ulong last)
    {
        try
        {
            return _index.Read(first, last);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CorruptException)
        {
            _log.Warn(
                "cannot read old entries for another member; it gets a snapshot instead", LogField.Hex("remote-peer-id", memberId),
                ("first-index", first), LogField.Error(failure),
                ("fix", "unless the file was deleted on purpose, as by a change of the encryption key, check this machine's disk"));
            return null;
        }
    }
}
