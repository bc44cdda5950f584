namespace Etcd.Server.Peers;

/// <summary>A member's ways to the other members.</summary>
/// <param name="Network">Carries raft messages and snapshots.</param>
/// <param name="Calls">Asks single questions.</param>
public sealed record PeerLinks(IPeerNetwork Network, IPeerCalls Calls)
{
    /// <summary>For a member that is alone: nobody can be reached.</summary>
    public static PeerLinks None { get; } = new(new Unconnected(), new Unconnected());
}
