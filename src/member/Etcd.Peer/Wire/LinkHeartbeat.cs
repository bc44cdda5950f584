using Etcd.Protocol.Raft;

namespace Etcd.Peer.Wire;

/// <summary>The message that keeps a silent stream open. It is not raft's; its receiver drops it.</summary>
internal static class LinkHeartbeat
{
    public static Message Message { get; } = new() { Type = MessageType.Heartbeat };

    public static bool Is(Message message) => message is { Type: MessageType.Heartbeat, From: 0, To: 0 };
}
