using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Leading;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Corruption;

/// <summary>Compares this member's key space with the others' by hash (docs/formats/peer.md#corruption-checks): members that applied the
/// same log must be equal. On by default, unlike etcd's: a cluster that silently answers two ways is worse than one that stops
/// writing.</summary>
internal sealed class CorruptionMonitor(
    ulong memberId, MvccStore store, PeerHashes peers, ReadBarrier barrier, Proposer proposer, IExecutor executor, Logger log)
{
    /// <summary>Checks of one compaction for which some member has no comparable hash. It may still be compacting; but after a restart it
    /// never will have one, and may read all its keys for each question.</summary>
    private const int MostIncompleteChecks = 5;

    private int _isRunning;
    private long _checkedRevision;
    private (long Revision, int Checks) _agreed;
    private bool _wasUndecided;

    /// <summary>Stops writes because members differ and nobody knows whose data is right.</summary>
    public Task RaiseUndecidedAsync(CancellationToken cancellationToken) =>
        proposer.CarryOutAsync(RequestKind.Alarm, AlarmFor(0), cancellationToken);

    /// <summary>The leader compares everything, at its present revision.</summary>
    public Task CheckAllAsync(LeaderTerm term) => RunAsync(ComparePresentAsync, term);

    /// <summary>The leader compares the hashes that compactions computed on the way.</summary>
    public Task CheckCompactionsAsync(LeaderTerm term) => RunAsync(CompareCompactionsAsync, term);

    private async Task RunAsync(Func<LeaderTerm, Task> compare, LeaderTerm term)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
            return;
        try
        {
            await compare(term);
        }
        catch (Exception failure) when (failure is EtcdException or TimeoutException)
        {
            log.Warn("failed to check the members for corruption; trying again at the next interval", LogField.Error(failure));
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private async Task ComparePresentAsync(LeaderTerm term)
    {
        // All members begin together: a large hash takes minutes, and a compaction between two makes them incomparable.
        long revision = store.CurrentRevision;
        Task<IReadOnlyList<(ulong MemberId, PeerHash Hash)>> asking = peers.AskAllAsync(revision, term.Cancellation);
        Task<KeyValueHash?> hashing = HashAsync(revision, term);
        await Task.WhenAll(asking, hashing);
        IReadOnlyList<(ulong MemberId, PeerHash Hash)> answers = await asking;
        if (await hashing is not { } before)
            return;
        // After this, whatever the others knew when they answered is known here.
        await barrier.WaitAsync(term.Cancellation);
        if (store.CurrentRevision == revision && await HashAsync(revision, term) is { } after
            && after.CompactRevision == before.CompactRevision && after.Hash != before.Hash)
            await RaiseAsync(memberId, before.Revision, before.Hash, after.Hash, term);
        (long current, long compacted) = (store.CurrentRevision, store.CompactedRevision);
        bool IsAhead(PeerHash hash) => hash.CurrentRevision > current || hash.CompactRevision > compacted;
        foreach ((ulong id, PeerHash hash) in answers.Where(answer => IsAhead(answer.Hash)))
            await RaiseAsync(id, before.Revision, before.Hash, hash.Hash, term);
        answers = [.. answers.Where(answer => !IsAhead(answer.Hash) && answer.Hash.CompactRevision == before.CompactRevision)];
        if (answers.Any(answer => answer.Hash.Hash != before.Hash))
            await RaiseForMinorityAsync(before, answers, mayWait: false, term);
    }

    /// <returns>Null if the revision is compacted.</returns>
    private Task<KeyValueHash?> HashAsync(long revision, LeaderTerm term) => executor.RunBlockingAsync<KeyValueHash?>(
        () => store.ComputeHash(revision, out KeyValueHash hash, term.Cancellation) is null ? hash : null);

    private async Task CompareCompactionsAsync(LeaderTerm term)
    {
        // Newest first: if the members agree on one hash, they agreed on all earlier ones.
        foreach (KeyValueHash own in store.CompactionHashes)
        {
            if (own.Revision <= _checkedRevision)
                return;
            IReadOnlyList<(ulong MemberId, PeerHash Hash)> answers = await peers.AskAllAsync(own.Revision, term.Cancellation);
            answers = [.. answers.Where(answer => answer.Hash.CompactRevision == own.CompactRevision)];
            if (answers.Count == 0)
                continue;
            if (answers.All(answer => answer.Hash.Hash == own.Hash))
            {
                _agreed = (own.Revision, _agreed.Revision == own.Revision ? _agreed.Checks + 1 : 1);
                if (answers.Count >= peers.Count || _agreed.Checks >= MostIncompleteChecks)
                    _checkedRevision = own.Revision;
                _wasUndecided = false;
                return;
            }
            await RaiseForMinorityAsync(own, answers, mayWait: true, term);
            return;
        }
    }

    /// <summary>Those who differ from a majority are wrong; without a majority nobody knows who is.</summary>
    /// <param name="mayWait">The next check comes soon.</param>
    private async Task RaiseForMinorityAsync(
        KeyValueHash own, IReadOnlyList<(ulong MemberId, PeerHash Hash)> answers, bool mayWait, LeaderTerm term)
    {
        List<(ulong MemberId, uint Hash)> all = [(memberId, own.Hash), .. answers.Select(static answer => (answer.MemberId, answer.Hash.Hash))];
        var largest = all.GroupBy(static vote => vote.Hash).MaxBy(static group => group.Count())!;
        bool isUndecided = 2 * largest.Count() <= all.Count;
        if (isUndecided && mayWait && !_wasUndecided)
        {
            _wasUndecided = true; // A member that compacts a little later may decide it at the next check.
            return;
        }
        _wasUndecided = isUndecided;
        if (isUndecided)
        {
            (ulong id, uint hash) = all.First(vote => vote.Hash != own.Hash);
            Report(id, own.Revision, own.Hash, hash);
            await ProposeAlarmAsync(0, term);
            return;
        }
        foreach ((ulong id, uint hash) in all.Where(vote => vote.Hash != largest.Key))
            await RaiseAsync(id, own.Revision, largest.Key, hash, term);
    }

    private async Task RaiseAsync(ulong id, long revision, uint expected, uint found, LeaderTerm term)
    {
        Report(id, revision, expected, found);
        await ProposeAlarmAsync(id, term);
    }

    private Task ProposeAlarmAsync(ulong id, LeaderTerm term) => proposer.CarryOutAsLeaderAsync(RequestKind.Alarm, AlarmFor(id), term);

    /// <summary>The alarm that stops writes until an operator has looked.</summary>
    /// <param name="id">0 if it is unknown which member is wrong.</param>
    private static AlarmRequest AlarmFor(ulong id) =>
        new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = id, Alarm = AlarmType.Corrupt };

    private void Report(ulong id, long revision, uint expected, uint found) => log.Error(
        "members differ in content; delete nothing before `etcdctl doctor` has shown what each of them holds",
        LogField.Hex("local-member-id", memberId), LogField.Hex("member-id", id), ("revision", revision), ("hash-expected", expected), ("hash-found", found));
}
