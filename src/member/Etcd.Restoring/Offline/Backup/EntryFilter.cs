using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcd.Restoring.Offline.Backup;

/// <summary>Takes out of a log what does not belong into a backup: who was in the cluster and, if not wanted, v3 requests.</summary>
/// <remarks>An entry that goes becomes an empty one, so that all others keep their index: the database and the snapshot count on it.</remarks>
/// <param name="report">Told of each membership entry and of the number of v3 requests.</param>
internal sealed class EntryFilter(bool withV3, Action<string> report)
{
    // Cluster version, a member's attributes, downgrades: requests like those of v3, but about the cluster.
    private const int FirstClusterRequest = 1300, LastClusterRequest = 1302;

    private int _ignoredV3;

    public List<Entry> Apply(IReadOnlyList<Entry> entries)
    {
        List<Entry> kept = [.. entries.Select(entry => Belongs(entry) ? entry : new Entry(entry.Term, entry.Index, EntryType.Normal, default))];
        if (_ignoredV3 > 0)
            report($"ignoring v3 raft entry ({_ignoredV3} of them; --with-v3 keeps them)");
        return kept;
    }

    private bool Belongs(in Entry entry)
    {
        if (entry.Type != EntryType.Normal)
        {
            report("ignoring EntryConfChange raft entry");
            return false;
        }
        if (entry.Data.IsEmpty)
            return true;
        RaftRequestFields request = RaftRequestFields.Parse(entry.Data.Span);
        if (request.Form != RaftRequestForm.V3)
            return !IsMemberAttributes(Request.Parser.ParseFrom(entry.Data[request.Body].Span));
        if (request.Variant is >= FirstClusterRequest and <= LastClusterRequest)
            return false;
        if (!withV3)
            _ignoredV3++;
        return withV3;
    }

    private bool IsMemberAttributes(Request request)
    {
        bool isIt = request.Method == "PUT" && request.Path.Split('/') is ["", "0", "members", _, "attributes"];
        if (isIt)
            report($"ignoring member attribute update on {request.Path}");
        return isIt;
    }
}
