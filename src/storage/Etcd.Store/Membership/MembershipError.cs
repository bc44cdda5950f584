using Etcd.Protocol.Errors;

namespace Etcd.Store.Membership;

/// <summary>Why a membership change is refused when it is applied (docs/formats/peer.md#refused-changes).</summary>
public enum MembershipError
{
    IdRemoved,
    IdExists,
    PeerUrlExists,
    TooManyLearners,
    IdNotFound,
    NotLearner,
}

/// <summary>What callers are told.</summary>
public static class MembershipErrors
{
    /// <summary>The text in logs and in the v2 and peer APIs.</summary>
    public static string Message(this MembershipError error) => "membership: " + error switch
    {
        MembershipError.IdRemoved => "ID removed",
        MembershipError.IdExists => "ID exists",
        MembershipError.PeerUrlExists => "peerURL exists",
        MembershipError.TooManyLearners => "too many learner members in cluster",
        MembershipError.IdNotFound => "ID not found",
        _ => "can only promote a learner member",
    };

    /// <summary>The refusal that a gRPC client sees.</summary>
    public static EtcdError ToEtcdError(this MembershipError error) => error switch
    {
        MembershipError.IdExists => EtcdError.MemberExists,
        MembershipError.PeerUrlExists => EtcdError.PeerUrlExists,
        MembershipError.TooManyLearners => EtcdError.TooManyLearners,
        MembershipError.NotLearner => EtcdError.MemberNotLearner,
        _ => EtcdError.MemberNotFound,
    };

    /// <summary>Whether another limit could have avoided the error. A learner that it rejects takes no peer URL.</summary>
    public static bool DependsOnLearnerLimit(this MembershipError error) =>
        error is MembershipError.TooManyLearners or MembershipError.PeerUrlExists;
}
