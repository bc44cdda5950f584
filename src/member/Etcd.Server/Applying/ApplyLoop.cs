using Etcd.Foundation;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Auditing;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Snapshots;
using Etcd.Server.Workers;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Applying;

/// <summary>The loop that owns the state machine. It applies committed entries, publishes the result, and resumes the waiting
/// clients.</summary>
/// <remarks>The order within a batch is: apply all entries, publish the new revision to readers and watchers, publish the applied index,
/// resume the waiting requests, notify raft. So a client never reads a state older than a response that it has received.</remarks>
/// <param name="machine">The replicated state, which this loop owns.</param>
/// <param name="rooms">The stores that make up the state machine.</param>
/// <param name="inbox">The queues of committed entries and commands for this loop.</param>
/// <param name="raft">The raft loop's inbox, which is notified of applied entries.</param>
/// <param name="applied">Publishes the applied index to other threads.</param>
/// <param name="clients">The client requests that wait for their entries.</param>
/// <param name="barrier">Readers that wait until an index is applied.</param>
/// <param name="installer">Replaces the state with a received snapshot.</param>
/// <param name="effects">Carries out the effects that entries have outside the state machine.</param>
/// <param name="times">Measures this loop.</param>
/// <param name="stalls">Watches how long a step takes.</param>
/// <param name="leaseClock">The state machine's time.</param>
internal sealed partial class ApplyLoop(
    StateMachine machine, StoreRooms rooms, ApplyInbox inbox, LoopInbox raft, AppliedPosition applied, ProposalTable clients,
    ReadBarrier barrier, SnapshotInstaller installer, EntryEffects effects, ApplyTimes times, StallWatch stalls, LeaseClock leaseClock,
    TimeProvider clock, IExecutor executor)
{
    private readonly Answers _responses = new(executor);
    private readonly List<PendingRequest> _confResponses = [];

    /// <summary>Records applied entries in the audit log; null if there is none. It is set before the first step.</summary>
    public EntryAudit? Audit { get; set; }

    /// <summary>Applies all queued entries and snapshots, then runs the queued commands.</summary>
    public void Step()
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Apply);
        stalls.ApplyBegins();
        List<Message> batches = inbox.Committed.TakeAll();
        if (batches.Count > 0)
        {
            ulong last = applied.Index;
            times.BatchBegins();
            // Work that one entry triggers goes to other threads at once, so a watcher does not wait for the next entry.
            using (Carrier.Suspend())
            {
                foreach (Message batch in batches)
                    last = batch.Snapshot is { IsEmpty: false } snapshot ? Install(snapshot, last) : ApplyAll(batch.Entries, last);
            }
            if (rooms.Mvcc.HasIndexWork)
                times.MeasureIndexCompaction(rooms.Mvcc.Publish);
            else
                rooms.Mvcc.Publish();
            times.BatchEnds((int)(last - applied.Index));
            applied.Publish(last);
            barrier.AppliedUpTo(last);
            _responses.ResumeAll();
            foreach (Message batch in batches)
            {
                if (batch.Snapshot is null)
                    raft.Tell(new LoopEvent.Applied(batch));
            }
            foreach (PendingRequest change in _confResponses)
                raft.Tell(new LoopEvent.AnswerConfChange(change));
            _confResponses.Clear();
        }
        foreach (Action command in inbox.Commands.TakeAll())
        {
            using (Carrier.Suspend())
                command();
        }
        stalls.ApplyEnds();
        effects.StepEnded(applied);
    }

    private ulong Install(Snapshot snapshot, ulong last)
    {
        Invariant.Holds(snapshot.Metadata.Index > last, $"snapshot {snapshot.Metadata.Index} would undo entries up to {last}");
        stalls.ApplyEnds(); // An installation reads the whole database, so a long one is not a disk stall.
        installer.Install(snapshot);
        stalls.ApplyBegins();
        times.BatchBegins();
        effects.StateReplaced(snapshot.Metadata.Index);
        Audit?.StateReplaced(snapshot.Metadata.Index);
        applied.NoteTerm(snapshot.Metadata.Term, snapshot.Metadata.Index);
        applied.SnapshotIndex = snapshot.Metadata.Index;
        return snapshot.Metadata.Index;
    }

    private ulong ApplyAll(IReadOnlyList<Entry> entries, ulong last)
    {
        long unixNanoseconds = clock.UnixNanoseconds();
        TimeSpan now = leaseClock.Now;
        times.Requests.Begin();
        for (int i = 0; i < entries.Count; i++)
        {
            Entry entry = entries[i];
            if (entry.Index <= last)
                continue; // Raft may hand out an entry again.
            Invariant.Holds(entry.Index == last + 1, $"entry {entry.Index} does not follow the applied entry {last}");
            ApplyOne(entry, now, unixNanoseconds);
            last = entry.Index;
            applied.NoteTerm(entry.Term, entry.Index);
        }
        times.Requests.End();
        return last;
    }

    private void ApplyOne(in Entry entry, TimeSpan now, long unixNanoseconds)
    {
        times.EntryBegins(entry);
        AppliedEntry done = rooms.Apply(machine, entry, now, unixNanoseconds, out bool inDatabase);
        ShowToSimulator(entry, done, inDatabase);
        times.Requests.Applied(entry.Data, done.Kind, done.Result.Error is null);
        if (done.IsConfChange)
            // Raft must get this event before the Applied event of the same batch.
            raft.Tell(new LoopEvent.ConfChanged(entry.Index, rooms.Cluster.Current.ConfState));
        if (done.Effects != ApplyEffects.None)
            effects.Follow(done.Effects, entry.Data, inDatabase);
        if (entry.Type == EntryType.Normal && entry.Data.IsEmpty)
            effects.LeaderEntryApplied(entry.Term);
        PendingRequest? waiting = done.RequestId != 0 ? Respond(done) : null;
        Audit?.Applied(entry, done, waiting, inDatabase, unixNanoseconds);
    }

    /// <summary>Only the simulator implements it, to compare the members after each entry.</summary>
    partial void ShowToSimulator(in Entry entry, in AppliedEntry done, bool inDatabase);

    /// <summary>Gives an applied entry's result to the client request that waits for it.</summary>
    /// <returns>The request that will be resumed with this batch, if there is one.</returns>
    private PendingRequest? Respond(in AppliedEntry done)
    {
        if (done is { AnswerWhenCompacted: true, Compaction: { } compaction, Result.Error: null })
        {
            clients.LiftTimeout(done.RequestId);
            RespondLater(done.RequestId, done.Result, compaction);
            return null;
        }
        if (clients.Claim(done.RequestId, done.Result) is not { } waiting)
        {
            done.Result.Large?.Dispose();
            return null;
        }
        if (done.IsConfChange)
            _confResponses.Add(waiting);
        else
            _responses.Add(waiting);
        return waiting;
    }

    // This is a separate method so that only compactions allocate the closure.
    private void RespondLater(ulong id, ApplyResult result, CompactionHandle compaction) =>
        compaction.OnFinished(() => clients.Claim(id, result)?.Complete());
}
