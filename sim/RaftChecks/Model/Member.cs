using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>Takes the place of <see cref="Member.Execute"/>, so that a test can plant a bug.</summary>
internal delegate void Execution(Member member, Input input);

/// <summary>What all members of a run share.</summary>
/// <param name="Founders">The members with ids up to this one form the first configuration. The others start empty.</param>
internal sealed record ClusterSetup(int Size, int Founders, Execution? PlantedBug)
{
    public LogPrefix EmptyLog { get; } = new();
}

/// <summary>The owner of a real <see cref="RaftNode"/>. Its writes and applies wait in queues until an input finishes them.</summary>
internal sealed class Member
{
    private readonly ClusterSetup _setup;
    private readonly Queue<Write> _writes = [];
    private readonly Queue<Batch> _batches = [];
    private readonly List<Message> _sent = [];

    public Member(ulong id, ClusterSetup setup)
    {
        (Id, _setup, Disk) = (id, setup, new Disk(setup.EmptyLog));
        Storage = new Storage(Disk);
    }

    public event Action? ReadServed;

    public ulong Id { get; }

    public Disk Disk { get; }

    public Storage Storage { get; }

    /// <summary>Null while the member is down.</summary>
    public RaftNode? Node { get; private set; }

    public bool CanTakeReady => Node is { HasReady: true } && (IsAsync || _batches.Count == 0);

    /// <summary>The inputs that would finish a piece of the member's own work.</summary>
    public IEnumerable<Input> Work
    {
        get
        {
            if (CanTakeReady)
                yield return new Input.TakeReady();
            if (_writes.Count > 0)
                yield return new Input.Save();
            if (_batches.Count > 0 && (IsAsync || _writes.Count == 0))
                yield return new Input.Apply();
            if (Storage.IsReading)
                yield return new Input.Load();
        }
    }

    private bool IsAsync => Node!.Core.Config.AsyncStorageWrites;

    private bool IsBootstrapping => Id <= (ulong)_setup.Founders && Disk.Written.Log.Index == 0;

    /// <returns>The messages that it sends to other members.</returns>
    public Message[] Handle(Input input)
    {
        if (_setup.PlantedBug is { } bug)
            bug(this, input);
        else
            Execute(input);
        Message[] sent = [.. _sent];
        _sent.Clear();
        return sent;
    }

    public MemberView View()
    {
        ulong applied = Storage.Applied.Index;
        if (Node?.Core is not { } raft)
            return new MemberView(Id, Role: null, Disk.Synced.State, Disk.Synced.Log, applied, TrackerConfig.Empty, [], Disk.Synced);
        LogPrefix log = Disk.Written.Log.With(raft.Log.NextUnstableSnapshot, raft.Log.NextUnstableEntries);
        MemberRules.CheckLog(Node, log, Disk);
        (ulong, ulong)[] matches = raft.Role == RaftRole.Leader
            ? [.. raft.Tracker.Progress.Ids.ToArray().Select(id => (id, raft.Tracker.Progress.Find(id)!.Match))]
            : [];
        return new MemberView(Id, raft.Role, raft.HardState, log, applied, raft.Tracker.Config, matches, Disk.Synced);
    }

    public void Execute(Input input)
    {
        if (input is Input.Start start)
            Start(start.Options);
        if (Node is not { } node)
            return;
        switch (input)
        {
            case Input.Receive received: node.Step(received.Message); break;
            case Input.TakeReady: TakeReady(node); break;
            case Input.Save: Save(_writes.Dequeue()); break;
            case Input.Apply: Apply(node, _batches.Dequeue()); break;
            case Input.Load: Load(node, Storage.Readers.First()); break;
            case Input.Tick: node.Tick(); break;
            case Input.Campaign: node.Campaign(); break;
            case Input.ForgetLeader: node.ForgetLeader(); break;
            case Input.Propose proposal: node.Propose(PayloadsOf(proposal)); break;
            case Input.Read read: node.ReadIndex(MemberRules.ContextOf(read)); break;
            case Input.Change change: node.ProposeConfChange(new ConfChange(0, change.Type, change.MemberId, default)); break;
            case Input.ChangeJointly joint: node.ProposeConfChange(joint.Changes); break;
            case Input.Transfer transfer: node.TransferLeader(transfer.To); break;
            case Input.Compact compact: Compact(node, compact.KeptEntries); break;
            case Input.Unreachable lost: node.ReportUnreachable(lost.MemberId); break;
            case Input.SnapshotSent sent: node.ReportSnapshot(sent.To, sent.Status); break;
            case Input.Crash crash: Crash(crash.KeptRecords); break;
        }
    }

    private static ReadOnlyMemory<byte>[] PayloadsOf(Input.Propose proposal) =>
    [
        .. Enumerable.Range(0, proposal.Entries)
            .Select(byte[] (place) => [.. BitConverter.GetBytes(proposal.Number), (byte)place, .. new byte[proposal.ExtraBytes]]),
    ];

    private void Start(Options options)
    {
        Node = new RaftNode(options.For(Id, Storage));
        if (IsBootstrapping)
            Node.Bootstrap([.. Enumerable.Range(1, _setup.Founders).Select(static id => new Peer((ulong)id, default))]);
    }

    private void Crash(int keptRecords)
    {
        Node = null;
        _writes.Clear();
        _batches.Clear();
        Disk.CutPower(keptRecords);
        Storage.Reload();
    }

    private void TakeReady(RaftNode node)
    {
        Ready ready = node.Ready();
        foreach (ReadState read in ready.ReadStates)
        {
            MemberRules.CheckRead(read, node.Core.Term);
            ReadServed?.Invoke();
        }
        if (IsAsync)
            QueueMessages(ready);
        else
            QueueWholeReady(ready, node.Core.Role == RaftRole.Leader);
    }

    private void QueueMessages(in Ready ready)
    {
        foreach (Message message in ready.Messages)
        {
            if (message.To == RaftIds.AppendThread)
                QueueWrite(RequestedBy(message, ready.MustSync), message.Responses);
            else if (message.To == RaftIds.ApplyThread)
                _batches.Enqueue(new Batch([.. message.Entries], message.Responses));
            else
                Send([message]);
        }

        static Ready RequestedBy(Message append, bool mustSync) => new()
        {
            HardState = new HardState(append.Term, append.Vote, append.Commit),
            Entries = append.Entries.ToArray(),
            Snapshot = append.Snapshot,
            MustSync = mustSync,
        };
    }

    private void QueueWholeReady(in Ready ready, bool leads)
    {
        // A leader may send entries before they are on its own disk (thesis §10.2.1).
        ILookup<bool, Message> byUrgency = ready.Messages.ToLookup(message => leads && message.Type == MessageType.App);
        Send(byUrgency[true]);
        QueueWrite(ready, [.. byUrgency[false]]);
        _batches.Enqueue(new Batch(ready.CommittedEntries.ToArray(), []));
    }

    private void QueueWrite(in Ready ready, IReadOnlyList<Message> responses)
    {
        Disk.Write(ready, IsBootstrapping);
        DiskContent? synced = ready.MustSync || ready.Snapshot is not null ? Disk.Written : null;
        _writes.Enqueue(new Write(ready.Snapshot, ready.Entries, synced, responses));
    }

    private void Save(Write write)
    {
        if (write.Synced is not null)
            Disk.SyncUpTo(write.Synced);
        Storage.Append(write.Snapshot, write.Entries.Span);
        Send(write.Responses);
    }

    private void Apply(RaftNode node, Batch batch)
    {
        foreach (Entry entry in batch.Entries)
        {
            MemberRules.CheckApply(entry, Storage.Applied, node.Core, Disk);
            Storage.Applied = Storage.Applied.With(entry);
            if (entry.Type == EntryType.ConfChange)
                node.ApplyConfChange(ConfChangeCodec.Read(entry.Data));
            else if (entry.Type == EntryType.ConfChangeV2)
                node.ApplyConfChange(ConfChangeV2Codec.Read(entry.Data));
            // A founder has the whole first configuration at once, and other members get it entry by entry.
            if (entry.Index >= (ulong)_setup.Founders)
                MemberRules.CheckConfig(node.Core.Tracker.Config.ToConfState(), Storage.Applied);
        }
        Send(batch.Responses);
        if (!IsAsync)
            node.Advance();
    }

    private void Load(RaftNode node, ulong follower)
    {
        Storage.FinishRead(follower);
        node.ReportEntriesRead(follower);
    }

    private void Compact(RaftNode node, ulong keptEntries)
    {
        ulong index = Math.Min(node.BasicStatus().AppliedIndex, node.SavedCommitIndex);
        if (index >= (ulong)_setup.Founders)
            Storage.Compact(index, keptEntries);
    }

    private void Send(IEnumerable<Message> messages)
    {
        foreach (Message message in messages)
        {
            MemberRules.CheckPromise(message, Disk.Synced);
            if (message.To == Id)
                Node!.Step(message);
            else
                _sent.Add(message);
        }
    }

    /// <param name="Synced">What the disk holds afterwards; null if the write needs no sync.</param>
    private sealed record Write(Snapshot? Snapshot, ReadOnlyMemory<Entry> Entries, DiskContent? Synced, IReadOnlyList<Message> Responses);

    private sealed record Batch(Entry[] Entries, IReadOnlyList<Message> Responses);
}
