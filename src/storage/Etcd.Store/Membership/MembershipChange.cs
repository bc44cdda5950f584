using Etcd.Protocol.Raft;

namespace Etcd.Store.Membership;

/// <summary>A membership entry, with the rules by which every reader of a log judges it (docs/adr/0080-one-entry-one-result.md).</summary>
/// <param name="Named">The member as the entry describes it. A removal has only the id.</param>
/// <param name="LearnerLimit">Null if the entry carries none.</param>
internal readonly record struct MembershipChange(ConfChangeType Type, StoredMember Named, bool IsPromotion, int? LearnerLimit)
{
    public bool IsAddition => Type is ConfChangeType.AddNode or ConfChangeType.AddLearnerNode && !IsPromotion;

    /// <exception cref="FormatException">It does not describe its member.</exception>
    public static MembershipChange Read(ConfChange change)
    {
        if (change.Type == ConfChangeType.RemoveNode)
            return new(change.Type, new StoredMember(change.NodeId), IsPromotion: false, LearnerLimit: null);
        StoredMember named = MemberJson.Decode(change.Context.Span, new StoredMember(0), out bool isPromote, out int? limit);
        return named.Id == change.NodeId
            ? new(change.Type, named, isPromote && change.Type != ConfChangeType.UpdateNode, limit)
            : throw new FormatException($"it carries member {named.Id:x}");
    }

    /// <returns>Null if the entry is allowed after that membership.</returns>
    public MembershipError? Validate(ClusterView view, int learnerLimit)
    {
        if (view.IsRemoved(Named.Id))
            return MembershipError.IdRemoved;
        StoredMember? known = view.Find(Named.Id);
        if (IsAddition != known is null)
            return IsAddition ? MembershipError.IdExists : MembershipError.IdNotFound;
        if (IsPromotion)
            return known!.IsLearner ? null : MembershipError.NotLearner;
        if (view.HasPeerUrl(Named.PeerUrls, Named.Id))
            return MembershipError.PeerUrlExists;
        return IsAddition && Named.IsLearner && view.LearnerCount >= learnerLimit ? MembershipError.TooManyLearners : null;
    }

    /// <returns>The member after an allowed entry; null if that removes it.</returns>
    public StoredMember? MemberAfter(ClusterView view) => Type switch
    {
        ConfChangeType.RemoveNode => null,
        ConfChangeType.UpdateNode => view.Find(Named.Id)! with { PeerUrls = Named.PeerUrls },
        _ => IsPromotion ? view.Find(Named.Id)! with { IsLearner = false } : Named,
    };
}
