namespace Etcd.Protocol.Raft;

/// <summary>Which kinds of raft messages go from member to member.</summary>
public static class MessageTypes
{
    /// <summary>False for messages that a member's raft sends to itself, and for numbers that no etcd knows. If another member sends one,
    /// it is an attack or a fault, and must not reach raft.</summary>
    public static bool MayTravel(this MessageType type) => type
        is (>= MessageType.Prop and <= MessageType.HeartbeatResp) or (>= MessageType.TransferLeader and <= MessageType.PreVoteResp);
}
