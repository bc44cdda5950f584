using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Store;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Server.Archiving;

/// <summary>One proof: restores the archive into a scratch file, compares the result with the member's own state at the same index, and
/// stores the result in the archive.</summary>
/// <remarks>If the member is short of memory or disk space, or the store is down, it is tried again later.</remarks>
/// <param name="head">The chain's end as this member knows it at the moment.</param>
internal sealed class ProofRun(
    IObjectStore store, ArchiveSource source, Func<SegmentHeader> head, NewScratchReplay newReplay, MemberOptions options,
    TimeProvider clock, Logger log, CancellationToken stopping)
{
    /// <summary>These keep a proof within the size of a header.</summary>
    private const int MostFailureCharacters = 300, MostHoles = 8;

    private static readonly TimeSpan s_archivingLimit = TimeSpan.FromMinutes(1);

    private readonly ScratchReplay _replay = newReplay(
        MemberLayout.ProofDatabase,
        ShellLine.Of($"or run `etcdutl archive verify {store.Url}` on another machine and set --archive-proof-interval=0"), stopping);

    /// <summary>Returns without a result if the moment is unsuitable.</summary>
    public async Task RunAsync()
    {
        long began = clock.GetTimestamp();
        SegmentHeader start = head();
        _replay.Reserve();
        try
        {
            if (await CaptureAsync() is not var (mark, live) || await WaitForArchiveAsync(start.Timeline, mark) is not { } timeline)
                return;
            (string baseName, string failure, bool isMismatch) = await CompareAsync(timeline, mark, live);
            // The retention may have taken the base meanwhile.
            if (!(await store.ListAsync(timeline.Reader.Names.Bases, stopping)).Contains(baseName))
                return;
            await StoreAsync(timeline.Reader.Names, new Proof
            {
                Mark = mark,
                MemberId = source.MemberId,
                Base = baseName,
                AgeMilliseconds = start.AgeMilliseconds,
                TookMilliseconds = (long)clock.GetElapsedTime(began).TotalMilliseconds,
                Failure = failure[..Math.Min(failure.Length, MostFailureCharacters)],
                IsMismatch = isMismatch,
                Holes = HolesIn(timeline, failure.Length > 0 && !isMismatch ? FindHole(timeline, baseName) : null),
                LastPassed = failure.Length == 0 ? mark.Time : timeline.LastProof?.LastPassed,
            });
        }
        finally
        {
            _replay.Dispose();
        }
    }

    private static Hole[] HolesIn(Timeline timeline, Hole? found) =>
    [
        .. (timeline.LastProof?.Holes ?? []).Where(hole => hole.Sequence > timeline.Bases[0].Anchor.Sequence)
            .Append(found).OfType<Hole>().Distinct().TakeLast(MostHoles),
    ];

    /// <summary>The moments that the damage which this proof met has cost.</summary>
    /// <returns>Null if it is in a base, and a restore can begin with an earlier one.</returns>
    private Hole? FindHole(Timeline timeline, string baseName)
    {
        if (_replay.Reached is { } lastSound)
            return new Hole(lastSound.Sequence + 1, lastSound.Mark);
        BaseHeader start = timeline.Bases.First(each => each.Name == baseName);
        return _replay.HasBegun && start == timeline.Bases.First(each => each.Anchor.ChainStart == start.Anchor.ChainStart)
            ? new Hole(start.Anchor.Sequence + 1, start.Mark with { Index = start.Mark.Index - 1 })
            : null;
    }

    private async Task<(Mark, Summary)?> CaptureAsync()
    {
        StoreRooms rooms = source.Rooms;
        Summary Summarize() => new(
            Hash: 0, rooms.Mvcc.CompactedRevision, rooms.Auth.Current.Revision, rooms.Leases.Count, IndexOf(rooms.V2),
            Describe(rooms.Cluster.Current));
        Tuple<Mark, Summary>? captured = await source.CaptureAsync(mark => Tuple.Create(mark, Summarize()), stopping);
        // Compat: the hash of a store without keys counts the records that a compaction has not removed yet.
        if (captured is not var (mark, live) || (rooms.Mvcc.HasCompactionWork && rooms.Mvcc.KeyCount == 0))
            return null;
        return rooms.Mvcc.ComputeHash(mark.Revision, out KeyValueHash hash, stopping) is null
            && hash.CompactRevision == live.CompactedRevision
            ? (mark, live with { Hash = hash.Hash })
            : null;
    }

    /// <returns>Null if the mark is not archived in time, or a gap came first.</returns>
    private async Task<Timeline?> WaitForArchiveAsync(TimelineName name, Mark mark)
    {
        long chainStart = head().ChainStart;
        for (long began = clock.GetTimestamp(); head().Mark.Index < mark.Index;)
        {
            if (clock.GetElapsedTime(began) > s_archivingLimit)
                return null;
            await Task.Delay(PendingMarks.Interval / 4, clock, stopping);
        }
        Timeline? timeline = await Timeline.ReadAsync(new TimelineReader(store, name.Number), name.Id, stopping);
        bool isSameChain = timeline?.Name == name && timeline.Head.ChainStart == chainStart;
        return isSameChain && ArchiveSchedule.LastBase(timeline, timeline!.Head) is not null ? timeline : null;
    }

    private async Task<(string Base, string Failure, bool IsMismatch)> CompareAsync(Timeline timeline, Mark mark, Summary live)
    {
        BaseHeader start = timeline.Bases[^1];
        try
        {
            RecoveryPlan plan = await new RecoveryPlanner(store, [timeline]).PlanAsync(new RecoveryTarget { Index = mark.Index }, stopping);
            start = ArchiveSchedule.ProofStart(plan.Bases, timeline.LastProof);
            if (start != plan.Bases[0])
            {
                // A restore would begin with this one.
                await foreach (var _ in timeline.Reader.ReadBaseAsync(plan.Bases[0], _replay.BufferBytes / 2, stopping))
                    await _replay.PauseAsync(stateBytes: 0);
            }
            Summary restored = await ReplayAsync(plan with { Bases = [start] });
            string difference = $"at index {mark.Index} the archive gives {restored}, and the member has {live}";
            return restored == live ? (start.Name, "", false) : (start.Name, difference, true);
        }
        catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged)
        {
            return (start.Name, damage.Message, false);
        }
    }

    private async Task<Summary> ReplayAsync(RecoveryPlan plan)
    {
        // A restore would not have the data keys that this member opened while the operator's key still could.
        Keyring keys = options.Keys.WithoutCache();
        try
        {
            // The comparison with the member's own state vouches for plain objects.
            ReplayedState state = await _replay.RunAsync(plan, keys, allowsPlain: true);
            state.Kv.ComputeHash(0, out KeyValueHash hash, stopping);
            return new Summary(
                hash.Hash, state.Kv.CompactedRevision, state.Auth.Current.Revision, state.Leases.Count, IndexOf(state.V2),
                Describe(state.Cluster.Current));
        }
        finally
        {
            _replay.Close();
        }
    }

    private async Task StoreAsync(ObjectNames names, Proof proof)
    {
        if (proof.Failure.Length == 0)
            log.Info("proved the archive", ("revision", proof.Mark.Revision), ("took", TimeSpan.FromMilliseconds(proof.TookMilliseconds)));
        else
            log.Error("the archive failed its proof", ("error", proof.Failure));
        var objects = new ObjectWriter(store);
        await objects.CreateAsync(names.Proof(head().Sequence), proof, payload: default, stopping);
    }

    /// <summary>Without v2 data the index means nothing: a snapshot from Go's newer releases does not carry it on.</summary>
    private static ulong IndexOf(V2Store v2) => v2.HasUserData ? v2.Index : 0;

    private static string Describe(ClusterView cluster) => $"{cluster.Members.Count} and {cluster.Removed.Count} removed";

    /// <param name="Hash">As HashKV computes it.</param>
    private sealed record Summary(uint Hash, long CompactedRevision, ulong AuthRevision, int Leases, ulong V2Index, string Members);
}
