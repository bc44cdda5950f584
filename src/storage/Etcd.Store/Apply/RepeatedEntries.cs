using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcd.Store.Apply;

/// <summary>Takes back what a database of Go's 3.4 has beyond its consistent index, so that the entries after that index have the same
/// results again.</summary>
/// <remarks>That release saves the index only when a key, a user or a role changes. Of its other changes, a new lease and the end of an
/// alarm would let an earlier write succeed that was rejected the first time.</remarks>
public sealed class RepeatedEntries
{
    private readonly ulong _firstIndex;
    private readonly long[] _leases;
    private readonly (ulong Member, AlarmType Type)[] _alarms;

    private RepeatedEntries(ulong firstIndex, long[] leases, (ulong, AlarmType)[] alarms) =>
        (_firstIndex, _leases, _alarms) = (firstIndex, leases, alarms);

    /// <summary>Does nothing unless that release has written the database.</summary>
    /// <param name="log">Committed entries, also from before the consistent index.</param>
    public static void Prepare(StoreRooms rooms, IEnumerable<Entry> log)
    {
        // Later releases save the index with every entry, and its term beside it.
        if (rooms.Backend.ConsistentTerm != 0)
            return;
        ulong saved = rooms.Backend.ConsistentIndex;
        HashSet<long> granted = [], revoked = [];
        HashSet<(ulong Member, AlarmType Type)> active = [];
        foreach (Entry entry in log.Where(static entry => entry.Type == EntryType.Normal && !entry.Data.IsEmpty))
        {
            InternalRaftRequest? request = Read(entry);
            if (entry.Index > saved && request?.LeaseRevoke is { } revoke)
                revoked.Add(revoke.ID);
            else if (entry.Index > saved && request?.LeaseGrant is { } grant && !revoked.Contains(grant.ID))
                granted.Add(grant.ID);
            else if (entry.Index <= saved && request?.Alarm is { Action: AlarmRequest.Types.AlarmAction.Activate } raised)
                active.Add((raised.MemberID, raised.Alarm));
            else if (entry.Index <= saved && request?.Alarm is { Action: AlarmRequest.Types.AlarmAction.Deactivate } ended)
                active.Remove((ended.MemberID, ended.Alarm));
        }
        // A lease with keys is older than the index, because attaching a key saves the index.
        granted.RemoveWhere(id => rooms.Leases.KeysOf(id) is not []);
        active.RemoveWhere(alarm => alarm.Type == AlarmType.None || rooms.Alarms.Get(alarm.Type).Any(one => one.MemberID == alarm.Member));
        rooms.Repeated = granted.Count + active.Count == 0 ? null : new(saved + 1, [.. granted.Order()], [.. active.Order()]);
    }

    /// <summary>Call it inside the first entry that is applied to the database.</summary>
    internal void TakeBack(StoreRooms rooms, ulong index)
    {
        if (index != _firstIndex)
            return; // A snapshot has replaced the database.
        Array.ForEach(_leases, rooms.Leases.Remove);
        foreach ((ulong member, AlarmType type) in _alarms)
            rooms.Alarms.Activate(member, type);
    }

    /// <returns>Null unless it is about a lease or an alarm.</returns>
    private static InternalRaftRequest? Read(in Entry entry) =>
        (RequestKind)RaftRequestFields.Parse(entry.Data.Span).Variant
            is RequestKind.LeaseGrant or RequestKind.LeaseRevoke or RequestKind.Alarm
            ? InternalRaftRequest.Parser.ParseFrom(UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor).Span)
            : null;
}
