using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Server.Proposals;

/// <summary>Builds the payload of a raft entry that is a bare etcdserverpb.Request of the v2 API.</summary>
internal static class V2RaftRequest
{
    /// <summary>As Go 3.4 and 3.5 write it: every field but prevExist and refresh is present, also when zero.</summary>
    public static byte[] Encode(Request request, ulong id)
    {
        request.ID = id;
        request.Val = request.Val; // Setting is what makes a field present.
        request.Dir = request.Dir;
        request.PrevValue = request.PrevValue;
        request.PrevIndex = request.PrevIndex;
        request.Expiration = request.Expiration;
        request.Wait = request.Wait;
        request.Since = request.Since;
        request.Recursive = request.Recursive;
        request.Sorted = request.Sorted;
        request.Quorum = request.Quorum;
        request.Time = request.Time;
        request.Stream = request.Stream;
        return request.ToByteArray();
    }
}
