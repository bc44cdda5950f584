using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Store.AtRest;

/// <summary>Finds the additions of members that a cluster has accepted, by the later entries that name those members. A restore needs
/// that for entries without a learner limit, because it does not know each member's flag at the time.</summary>
public sealed class ConfirmedAdditions
{
    private readonly Dictionary<ulong, ulong> _lastAdditionOf = [];
    private readonly HashSet<ulong> _indexes = [];

    public bool Contains(ulong index) => _indexes.Contains(index);

    /// <summary>Takes the next entry of the log.</summary>
    public void Read(in Entry entry)
    {
        try
        {
            if (entry.Type == EntryType.ConfChange)
                ReadChange(ConfChangeCodec.Read(entry.Data), entry.Index);
            else if (_lastAdditionOf.Count > 0 && !entry.Data.IsEmpty && LoggedMembers.ReadPublication(entry.Data) is (ulong id, _))
                Confirm(id);
        }
        catch (Exception damage) when (damage is FormatException or WireFormatException or InvalidProtocolBufferException)
        {
            // The replay reports this entry when it gets there.
        }
    }

    private void ReadChange(ConfChange change, ulong index)
    {
        if (MembershipChange.Read(change).IsAddition)
            _lastAdditionOf[change.NodeId] = index;
        else
            Confirm(change.NodeId);
    }

    private void Confirm(ulong memberId)
    {
        if (_lastAdditionOf.Remove(memberId, out ulong index))
            _indexes.Add(index);
    }
}
