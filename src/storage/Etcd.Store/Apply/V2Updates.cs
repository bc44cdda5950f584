using Etcd.Protocol.Rpc;

namespace Etcd.Store.Apply;

/// <summary>Go's 3.5 rejects every update of a v2 directory (etcd issue 13589). Its 3.4 and this server apply it.</summary>
public static class V2Updates
{
    /// <summary>Whether the request succeeds here if its path is a directory.</summary>
    public static bool MayUpdateDirectory(Request request) =>
        request is { Method: "PUT", HasPrevExist: true, PrevExist: true, PrevIndex: 0, PrevValue: "", Val: "" };
}
