using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcd.Store.Apply;

/// <summary>Takes back what a database of Go's 3.4 has beyond its consistent index, so that the entries after that index have the same
/// results again.</summary>
/// <remarks>That release saves the index only when a key, a user or a role changes. Of its other changes, a new lease and the end of an
/// alarm would let an earlier write succeed that was rejected the first time.</remarks>
public static class RepeatedEntries
{
    /// <param name="rooms">Of a database that Go's etcd has written last.</param>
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
        if (granted.Count + active.Count == 0)
            return;
        rooms.Backend.BeginApply(saved, term: 0);
        foreach (long id in granted.Order())
            rooms.Leases.Remove(id);
        foreach ((ulong member, AlarmType type) in active.Order())
            rooms.Alarms.Activate(member, type);
        rooms.Backend.EndApply();
    }

    /// <returns>Null unless it is about a lease or an alarm.</returns>
    private static InternalRaftRequest? Read(in Entry entry) =>
        (RequestKind)RaftRequestFields.Parse(entry.Data.Span).Variant
            is RequestKind.LeaseGrant or RequestKind.LeaseRevoke or RequestKind.Alarm
            ? InternalRaftRequest.Parser.ParseFrom(UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor).Span)
            : null;
}
