namespace Etcd.Peer.Wire;

/// <summary>The two streams that each member opens to each other member (docs/formats/peer.md#opening-a-stream).</summary>
internal enum StreamKind
{
    /// <summary>App messages only, in a short form.</summary>
    Append,

    /// <summary>All other messages; App messages too while there is no Append stream.</summary>
    General,
}

internal static class StreamKinds
{
    public const string PathPrefix = "/raft/stream/";

    /// <summary>The path without the id of the member that opens it.</summary>
    public static string Path(StreamKind kind) => kind == StreamKind.Append ? PathPrefix + "msgapp" : PathPrefix + "message";

    /// <summary>As etcd's logs call it.</summary>
    public static string Name(StreamKind kind) => kind == StreamKind.Append ? "stream MsgApp v2" : "stream Message";
}
