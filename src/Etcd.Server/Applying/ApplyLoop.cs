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

/// <summary>The one owner of the state machine: applies what is committed, makes it visible, then wakes the clients that wait for it.</summary>
/// <remarks>Order within a batch: apply all entries, publish the new revision to readers and watchers, publish the applied
/// index, resume the waiting requests, tell raft. A client therefore never reads a state older than its own answer.</remarks>
/// <param name="machine">The replicated state, which this loop owns.</param>
/// <param name="rooms">Its parts.</param>
/// <param name="inbox">What is to be applied.</param>
/// <param name="raft">Told what is applied.</param>
/// <param name="applied">Says to everybody how far this loop is.</param>
/// <param name="clients">Who waits for an entry.</param>
/// <param name="barrier">Readers that wait until an index is applied.</param>
/// <param name="installer">Puts a snapshot in the place of the state.</param>
/// <param name="effects">What entries change outside the state machine.</param>
/// <param name="times">Measures this loop.</param>
/// <param name="stalls">Watches how long a step takes.</param>
/// <param name="leaseClock">The state machine's time.</param>
internal sealed partial class ApplyLoop(
    StateMachine machine, StoreRooms rooms, ApplyInbox inbox, LoopInbox raft, AppliedPosition applied, ProposalTable clients,
    ReadBarrier barrier, SnapshotInstaller installer, EntryEffects effects, ApplyTimes times, StallWatch stalls, LeaseClock leaseClock,
    TimeProvider clock, IExecutor executor)
{
    private readonly Answers _answers = new(executor);
    private readonly List<PendingRequest> _confAnswers = [];

    /// <summary>Set before the first step; null without an audit log.</summary>
    public EntryAudit? Audit { get; set; }

    /// <summary>Applies everything that waits.</summary>
    public void Step()
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Apply);
        stalls.ApplyBegins();
        List<Message> batches = inbox.Committed.TakeAll();
        if (batches.Count > 0)
        {
            ulong last = applied.Index;
            times.BatchBegins();
            using (Carrier.Suspend()) // A watcher that one entry wakes must not wait for the next.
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
            _answers.ResumeAll();
            foreach (Message batch in batches)
            {
                if (batch.Snapshot is null)
                    raft.Tell(new LoopEvent.Applied(batch));
            }
            foreach (PendingRequest change in _confAnswers)
                raft.Tell(new LoopEvent.AnswerConfChange(change));
            _confAnswers.Clear();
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
        stalls.ApplyEnds(); // It reads the whole database, so minutes say nothing against the disk.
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
            raft.Tell(new LoopEvent.ConfChanged(entry.Index, rooms.Cluster.Current.ConfState)); // Before the Applied of its batch.
        if (done.Effects != ApplyEffects.None)
            effects.Follow(done.Effects, entry.Data, inDatabase);
        if (entry.Type == EntryType.Normal && entry.Data.IsEmpty)
            effects.LeaderEntryApplied(entry.Term);
        PendingRequest? waiting = done.RequestId != 0 ? Answer(done) : null;
        Audit?.Applied(entry, done, waiting, inDatabase, unixNanoseconds);
    }

    /// <summary>Only the simulator implements it, to compare the members after each entry.</summary>
    partial void ShowToSimulator(in Entry entry, in AppliedEntry done, bool inDatabase);

    /// <returns>The request that will be resumed with this batch, if there is one.</returns>
    private PendingRequest? Answer(in AppliedEntry done)
    {
        if (done is { AnswerWhenCompacted: true, Compaction: { } compaction, Result.Error: null })
        {
            clients.LiftTimeout(done.RequestId);
            AnswerLater(done.RequestId, done.Result, compaction);
            return null;
        }
        if (clients.Claim(done.RequestId, done.Result) is not { } waiting)
        {
            done.Result.Large?.Dispose();
            return null;
        }
        if (done.IsConfChange)
            _confAnswers.Add(waiting);
        else
            _answers.Add(waiting);
        return waiting;
    }

    // A method of its own, so that only compactions pay for the closure.
    private void AnswerLater(ulong id, ApplyResult result, CompactionHandle compaction) =>
        compaction.OnFinished(() => clients.Claim(id, result)?.Complete());
}
