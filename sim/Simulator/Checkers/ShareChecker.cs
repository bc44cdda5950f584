using Etcd.Foundation.Sharing;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Simulation.Checkers;

/// <summary>The sizes in the index follow the model, and nobody who is under their share is rejected.</summary>
internal sealed class ShareChecker(World world)
{
    private const string Rejection = ShareUse.RejectionStart;

    /// <summary>The deletion of a key takes at most so much more than its record.</summary>
    private const int DeletionBytes = 40;

    /// <summary>That check reads the whole history of the model.</summary>
    private const int RevisionsPerHistoryCheck = 40;

    private long _largestCost = RequestCost.LeaseGrant;

    public static bool IsRejection(EtcdError? error) => error?.Message.StartsWith(Rejection, StringComparison.Ordinal) == true;

    /// <summary>After an entry, on every member: its figures may come from a start, a snapshot or the entries themselves.</summary>
    public void CheckSizes(SimMember machine, StoreRooms rooms, KeySpace model)
    {
        if (rooms.Mvcc.AppliedRevision != model.Revision || rooms.Backend.Format.Quarantine is not null)
            return;
        // A restore marks its revision with a record of the empty key, which no client sees.
        KeySizes actual = rooms.Mvcc.Index.View.SizesOf([0], rangeEnd: [], hasEnd: false);
        (long Keys, long Bytes) expected = (model.Keys.Length, model.Keys.Sum(static pair => (long)pair.CalculateSize()));
        if ((actual.Keys, actual.LiveBytes) != expected || actual.HistoryBytes < 0)
            world.Findings.Add("wrong sizes", $"at revision {model.Revision}, {machine.Name} counts {actual}, and the model {expected}");
        bool isDue = model.Revision % RevisionsPerHistoryCheck == 0 && world.Former is null;
        if (isDue && rooms.Mvcc.CompactedRevision == model.Compacted && !rooms.Mvcc.HasCompactionWork && !rooms.Mvcc.HasIndexWork
            && BytesOfRecords(model) is var bytes && actual.Bytes != bytes)
        {
            world.Findings.Add("wrong sizes", $"at revision {model.Revision}, {machine.Name} counts {actual}; the model has {bytes} bytes");
        }
    }

    public void Sent(IMessage request) => _largestCost = Math.Max(
        _largestCost, request.CalculateSize() + (RequestCost.PutOverhead * (request is TxnRequest txn ? CountPuts(txn) : 2)));

    /// <summary>A share is never less than half of what the others leave. So a rejected user, with all that it has ever written, its
    /// uncommitted pages, its deletion, and all that can be in flight, must exceed that half.</summary>
    /// <param name="applied">The member's index when the call reached it.</param>
    /// <param name="openCalls">Those of the member, when this one ended.</param>
    public void CheckRejection(SimMember machine, int applied, Login who, EtcdError error, int openCalls)
    {
        world.Reached.Add("rejected for a share");
        Access[] states = [.. world.Rights.States.Skip(Math.Min(applied, world.Rights.States.Count - 1))];
        if (!states.Any(access => access.IsOn && !access.HasRole(who.User, Access.Root) && access.Users.Count > 2))
            world.Findings.Add("share without a cause", $"{machine.Name} tells {who}, who has no share: {error.Message}");
        if (world.Former is not null || !error.Message.StartsWith(Rejection + "the database", StringComparison.Ordinal))
            return;
        Permission[] ranges = [.. states.SelectMany(access => access.PermissionsOf(who.User))];
        long written = Changes().Select(static change => change.Kv).Where(pair => ranges.Any(range => Covers(range, pair)))
            .Sum(static pair => (long)pair.CalculateSize() + DeletionBytes);
        long inFlight = _largestCost * (1 + (openCalls * world.Members.Count));
        long free = machine.Running!.RoomOf(Resource.Database).Free;
        if ((6 * written) + (2 * inFlight) <= free)
            world.Findings.Add("share without a cause", $"{who} has written {written} bytes, {free} are free, and {machine.Name} says: {error.Message}");
    }

    /// <summary>A compaction leaves each key's last record, unless that is a deletion from before its revision.</summary>
    private long BytesOfRecords(KeySpace model)
    {
        Event[] changes = [.. Changes().Where(change => change.Kv.ModRevision <= model.Revision)];
        IEnumerable<Event> kept = changes.Where(change => change.Kv.ModRevision <= model.Compacted).Reverse()
            .DistinctBy(static change => change.Kv.Key)
            .Where(change => change.Type == Event.Types.EventType.Put || change.Kv.ModRevision == model.Compacted);
        return kept.Concat(changes.Where(change => change.Kv.ModRevision > model.Compacted)).Sum(static change =>
            (long)(change.Type == Event.Types.EventType.Put ? change.Kv : new KeyValue { Key = change.Kv.Key }).CalculateSize());
    }

    private IEnumerable<Event> Changes() =>
        world.States.Model.DistinctBy(static state => state.Revision).SelectMany(static state => state.Events);

    private static int CountPuts(TxnRequest txn) =>
        txn.Success.Concat(txn.Failure).Sum(static operation => operation.RequestTxn is { } nested ? CountPuts(nested) : 1);

    private static bool Covers(Permission range, KeyValue pair) => Ranges.Find([pair], range.Key, range.RangeEnd).GetOffsetAndLength(1).Length > 0;
}
