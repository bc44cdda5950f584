using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Simulation.Checkers;

/// <summary>One entry has one result. The first member to apply an index must agree with the model, and the entry must be on a quorum's
/// disks. Everybody who gets there later, by a replay, a snapshot or a repair, must have the same state.</summary>
/// <remarks>The log of a rebuilt cluster does not begin with an empty store, so its model begins with <see cref="Continue"/>.</remarks>
internal sealed class StateChecker(World world)
{
    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "states");
    private readonly Dictionary<ulong, FirstResult> _results = [];
    private readonly List<KeySpace> _model = world.Former is null ? [KeySpace.Empty] : [];
    private readonly List<Action> _doubts = [];
    private bool _mayForgetCheckpoints = world.Former is not null;
    private int _entriesSinceChange, _loggedIndex, _firstIndex;

    /// <summary>The state after each index.</summary>
    public IReadOnlyList<KeySpace> Model => _model;

    public AlarmChecker Alarms { get; } = new(world.Findings, world.Plan.HasQuotas);

    public ShareChecker Shares { get; } = new(world);

    public V2Checker V2 { get; } = new();

    /// <summary>The highest index that any member has shown to its readers.</summary>
    public ulong PublishedIndex { get; private set; }

    /// <summary>Of the newest write that was done although some member reported NOSPACE for it.</summary>
    public ulong LastIndexOverQuota { get; private set; }

    /// <summary>Of the newest entry that any member has applied.</summary>
    public ulong Term { get; private set; }

    /// <summary>The newest membership that any member has applied.</summary>
    public ClusterView Cluster { get; private set; } = ClusterView.Empty;

    /// <summary>The one before the last change, by which a leader may still count.</summary>
    public ClusterView FormerCluster { get; private set; } = ClusterView.Empty;

    /// <summary>The last member that has committed its own removal; 0 if none has.</summary>
    public ulong RemovedLeader { get; private set; }

    /// <summary>The first member of a rebuilt cluster has started.</summary>
    public bool IsRebuilt { get; set; }

    /// <summary>The highest index that any member has reported as applied.</summary>
    public ulong AppliedIndex { get; private set; }

    /// <summary>Begins the model of a rebuilt cluster with its state at an index.</summary>
    public void Continue(int index, RestoredModel restored)
    {
        _firstIndex = _loggedIndex = index;
        _model.AddRange(Enumerable.Repeat(restored.Keys, index + 1));
        world.Rights.Continue(index, restored.Access);
        Alarms.Continue(index, restored.Alarms);
        V2.Continue(index, restored.V2);
    }

    /// <summary>For what looks wrong while a member may be preempted in an entry that the model does not have yet.</summary>
    public void JudgeWithNextState(Action judge) => _doubts.Add(judge);

    public void SettleDoubts()
    {
        _doubts.ForEach(static judge => judge());
        _doubts.Clear();
    }

    public void Applied(SimMember machine, StoreRooms rooms, in Entry entry, in ApplyResult result)
    {
        // A write beyond this member's own quota is done all the same, as in Go.
        EtcdError? error = result.Error == EtcdError.NoSpace && result.Revision > 0 ? null : result.Error;
        LastIndexOverQuota = Math.Max(LastIndexOverQuota, error == result.Error ? 0 : entry.Index);
        var own = new FirstResult(machine.Name, entry, error, StoredState.Of(rooms), ReplayedState.Of(rooms));
        if (_results.TryGetValue(entry.Index, out FirstResult? first))
        {
            string? difference = first.Entry.Term != entry.Term || !first.Entry.Data.Span.SequenceEqual(entry.Data.Span) ? "another entry"
                : first.Error != own.Error ? $"the error {own.Error} instead of {first.Error}"
                : Differ(first.Stored, own.Stored) ? $"{own.Stored} instead of {first.Stored}"
                : first.Replayed != own.Replayed ? $"{own.Replayed} instead of {first.Replayed}"
                : null;
            if (difference is not null)
                world.Findings.Add("divergence", $"at index {entry.Index}, {own.By} differs from {first.By}: it has {difference}");
            if (entry.Index < (ulong)_model.Count)
                Shares.CheckSizes(machine, rooms, _model[(int)entry.Index]);
            CheckV2(machine, rooms, entry, result);
            return;
        }
        _results[entry.Index] = own;
        AppliedIndex = Math.Max(AppliedIndex, entry.Index);
        _mayForgetCheckpoints |= own.Stored.CheckpointSeconds > 0 && !(rooms.Cluster.Current.Version >= ClusterVersion.V36);
        if (entry.Term != Term || entry.Type == EntryType.ConfChange)
            (Term, _entriesSinceChange) = (entry.Term, 0);
        if (_chance.Below(++_entriesSinceChange) == 0)
            CheckCommit(machine, entry);
        if (entry is { Type: EntryType.ConfChange, Term: > 1 })
            FormerCluster = Cluster;
        Cluster = rooms.Cluster.Current;
        if (Cluster.IsRemoved(world.LastLeader.Id))
            RemovedLeader = world.LastLeader.Id;
        if (entry.Type == EntryType.ConfChange && world.Plan.RemovesDead)
            world.Members.ForEach(each => each.IsBeingRemoved |= Cluster.IsRemoved(each.MemberId));
        if (entry.Index != (ulong)_model.Count || _model is not [.., var before])
            return;
        _model.Add(Execute(own, before));
        Shares.CheckSizes(machine, rooms, _model[^1]);
        InternalRaftRequest? logged = ReadLogged(entry);
        world.Rights.Add(before, logged, error);
        SettleDoubts();
        Alarms.CheckEntry(machine.Name, ChangeOf(logged), error);
        Alarms.Add(machine.Name, logged?.Alarm, rooms.Alarms.Get(AlarmType.None));
        V2.Add(rooms.V2, entry);
        CheckV2(machine, rooms, entry, result);
    }

    /// <summary>Adds an entry to the model that a member has stored, and was killed before it could report. No other member may ever apply
    /// it. Its error is unknown, so the database tells whether it took effect.</summary>
    public void Recovered(StoreRooms rooms, in Entry entry)
    {
        if (entry.Index != (ulong)_model.Count || _model is not [.., var before])
            return;
        bool hadEffect = rooms.Mvcc.CurrentRevision != before.Revision || rooms.Leases.Count != before.Leases.Count
            || rooms.Mvcc.CompactedRevision > before.Compacted;
        _model.Add(hadEffect && ReadRequest(entry) is { } request ? new Execution(before, request).After : before);
        world.Rights.Add(before, ReadLogged(entry), error: null, isKnown: false);
        SettleDoubts();
        Alarms.Add("a restarted member", ReadLogged(entry)?.Alarm, rooms.Alarms.Get(AlarmType.None));
        V2.Add(rooms.V2, entry);
        world.Log.Compactions.Add(_model[^1].Compacted);
    }

    public void Published(ulong index)
    {
        PublishedIndex = Math.Max(PublishedIndex, index);
        // The model lags if a member was killed between storing an entry and reporting it.
        while (_loggedIndex < Math.Min((int)PublishedIndex, _model.Count - 1))
        {
            (KeySpace before, KeySpace after) = (_model[_loggedIndex], _model[++_loggedIndex]);
            if (after.Revision > before.Revision)
                world.Log.Add("the model", after.Revision, after.Events, world.Scheduler.Now);
        }
    }

    /// <summary>Whether the stored state at the second index is newer than at the first.</summary>
    public bool HasChanged(ulong from, ulong to) => from < to
        && _results.TryGetValue(from, out FirstResult? older) && _results.TryGetValue(to, out FirstResult? newer)
        && Differ(older.Stored, newer.Stored);

    public bool HasCompactedSince(ulong index) =>
        _model.ElementAtOrDefault((int)index) is not { } then || then.Compacted != _model[^1].Compacted;

    /// <summary>For a database that was opened without its member.</summary>
    public void CompareDatabase(string whose, StoreRooms rooms, ulong index)
    {
        if (_results.TryGetValue(index, out FirstResult? first) && StoredState.Of(rooms) is var stored && Differ(stored, first.Stored))
            world.Findings.Add("wrong state", $"at index {index}, {whose} has {stored} instead of {first.Stored}");
        CompareKeys(whose, rooms, index);
    }

    /// <summary>For a restore, which also has the members and the v2 store.</summary>
    public void CompareRestored(string whose, StoreRooms rooms, ulong index)
    {
        if (_results.TryGetValue(index, out FirstResult? first) && ReplayedState.Of(rooms) is var replayed && replayed != first.Replayed)
            world.Findings.Add("wrong state", $"at index {index}, {whose} has {replayed} instead of {first.Replayed}");
        if (V2.Compare(rooms.V2, index) is { } difference)
            world.Findings.Add("v2: wrong state", $"at index {index}, {whose} {difference}");
        CompareDatabase(whose, rooms, index);
    }

    /// <summary>Compares the leases, and all keys of the newest, the oldest and one more revision.</summary>
    public void CompareKeys(string whose, StoreRooms rooms, ulong index)
    {
        if ((int)index < _firstIndex || _model.ElementAtOrDefault((int)index) is not { } model)
            return;
        long oldest = Math.Max(model.Compacted, 1);
        foreach (long revision in (long[])[model.Revision, oldest, _chance.Between(oldest, model.Revision + 1)])
        {
            if (FindDifference(rooms.Mvcc, revision, model.At(revision)!) is { } difference)
                Fail($"differs at revision {revision}: {difference}");
        }
        if (Math.Max(rooms.Mvcc.CompactedRevision, 1) != oldest)
            Fail($"is compacted at {rooms.Mvcc.CompactedRevision} instead of {model.Compacted}");
        if (!rooms.Leases.List().Order().SequenceEqual(model.Leases.Keys))
            Fail($"has the leases {string.Join(',', rooms.Leases.List())} instead of {string.Join(',', model.Leases.Keys)}");
        foreach (long id in model.Leases.Keys)
        {
            IEnumerable<ByteString> attached = model.Keys.Where(pair => pair.Lease == id).Select(static pair => pair.Key);
            if (rooms.Leases.KeysOf(id)?.Select(UnsafeByteOperations.UnsafeWrap).ToHashSet().SetEquals(attached) != true)
                Fail($"has other keys on lease {id}");
        }

        void Fail(string words) => world.Findings.Add("wrong state", $"at index {index}, {whose} {words}");
    }

    private void CheckV2(SimMember machine, StoreRooms rooms, in Entry entry, in ApplyResult result)
    {
        if (V2.Judge(rooms.V2, entry, result.V2) is { } wrong)
            world.Findings.Add("v2: wrong result", $"at index {entry.Index}, {machine.Name} {wrong}");
    }

    private bool Differ(StoredState one, StoredState other)
    {
        bool isExcused = one != other && _mayForgetCheckpoints && one == other with { CheckpointSeconds = one.CheckpointSeconds };
        if (isExcused)
            world.Excuses.Add(Excuse.ForgottenCheckpoint);
        return one != other && !isExcused;
    }

    private static string? FindDifference(MvccStore store, long revision, KeyValue[] expected)
    {
        try
        {
            if (store.Range(KvCodec.EncodeRange("\0", "\0", revision, serializable: true), out RangeReply? reply) is { } error)
                return error.Message;
            using RangeReply open = reply!;
            IReadOnlyList<KeyValue> found = KvCodec.ReadRange(open);
            return found.SequenceEqual(expected) ? null
                : $"it has {found.Except(expected).FirstOrDefault()}, and lacks {expected.Except(found).FirstOrDefault()}";
        }
        catch (Exception failure)
        {
            return failure is EtcdException { Error: var error } && error == EtcdError.Stopped ? null : failure.ToString();
        }
    }

    private KeySpace Execute(FirstResult first, KeySpace before)
    {
        IMessage? request = first.Error is null || Execution.Decides(first.Error) ? ReadRequest(first.Entry) : null;
        Execution? expected = request is null ? null : new Execution(before, request);
        KeySpace after = expected?.After ?? before;
        bool endsAlike = expected is null || (first.Error is null ? expected.Errors.Count == 0 : expected.Errors.Contains(first.Error));
        if (!endsAlike || after.Revision != first.Stored.Revision)
        {
            world.Findings.Add(
                "wrong result",
                $"{first.By} ends {request} with \"{first.Error?.Message}\" at {first.Stored.Revision}, not with {expected}");
        }
        world.Log.Compactions.Add(after.Compacted);
        return after;
    }

    /// <returns>The entry that has made a revision; null if no member of this cluster has reported it.</returns>
    public Entry? EntryOf(long revision) =>
        _model.FindIndex(state => state.Revision == revision) is > 0 and var index ? _results.GetValueOrDefault((ulong)index)?.Entry : null;

    /// <returns>Null unless the entry changes keys or leases.</returns>
    public static IMessage? ReadRequest(Entry entry) => ChangeOf(ReadLogged(entry));

    /// <returns>Null unless the entry has a request of the v3 API.</returns>
    public static InternalRaftRequest? ReadLogged(Entry entry) =>
        entry.Type != EntryType.Normal || entry.Data.IsEmpty || RaftRequestFields.Parse(entry.Data.Span).Form != RaftRequestForm.V3
            ? null
            : InternalRaftRequest.Parser.ParseFrom(entry.Data.Span);

    private static IMessage? ChangeOf(InternalRaftRequest? logged) =>
        logged?.Put ?? logged?.DeleteRange ?? logged?.Txn ?? logged?.Compaction ?? logged?.LeaseGrant ?? (IMessage?)logged?.LeaseRevoke;

    private void CheckCommit(SimMember machine, Entry entry)
    {
        // No quorum has written the entries that leave a rebuilt cluster with one member, and its new members replay them.
        bool isFounding = entry.Term == 1 || (world.Former is not null && (!IsRebuilt || entry.Index <= PublishedIndex));
        if (!isFounding && !HasQuorum(Cluster) && !HasQuorum(FormerCluster))
            world.Findings.Add("not durable: commit", $"{machine.Name} applies entry {entry.Index}, which no quorum has saved");

        bool HasQuorum(ClusterView cluster) => cluster.Voters
            .Where(voter => world.Network.At(voter.PeerUrls[0]) is { } at && (at.MemberId != voter.Id || at.Witness!.Disk.MayHave(entry)))
            .Skip(cluster.Quorum - 1).Any();
    }

    private sealed record FirstResult(string By, Entry Entry, EtcdError? Error, StoredState Stored, ReplayedState Replayed);
}
