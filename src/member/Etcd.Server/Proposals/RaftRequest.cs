using System.Text;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Server.Proposals;

/// <summary>Builds the payload of a raft entry: etcdserverpb.InternalRaftRequest around a request's own bytes.</summary>
/// <remarks><code>
/// kind &lt; 100    [tag kind][length][request bytes, as received] [tag 100][length][header]
/// kind &gt; 100    [tag 100][length][header] [tag kind][length][request bytes]        (fields ascend, as Go writes them)
/// header          1 ID, 2 username, 3 auth_revision; zero fields are left out (proto3). 1001 and 1002 are ours
/// </code></remarks>
internal static class RaftRequest
{
    private const int HeaderField = 100;
    private const int IdField = 1, UserNameField = 2, AuthRevisionField = 3;

    /// <param name="isEnvelope">The request is a <see cref="TxnEnvelope"/>.</param>
    public static byte[] Encode(RequestKind kind, ReadOnlySpan<byte> request, ulong id, Identity identity, bool isEnvelope = false)
    {
        string userName = identity.IsJudged ? Identity.Server.UserName : identity.UserName;
        byte[]? caller = identity.IsJudged ? Encoding.UTF8.GetBytes(identity.UserName) : null;
        int userBytes = Encoding.UTF8.GetByteCount(userName);
        int headerBytes = WireWriter.VarintFieldSize(IdField, id)
            + WireWriter.OptionalBytesSize(UserNameField, userBytes)
            + WireWriter.OptionalSize(AuthRevisionField, (long)identity.AuthRevision)
            + (caller is null ? 0 : WireWriter.BytesFieldSize(RaftRequestFields.CallerField, caller.Length))
            + WireWriter.OptionalSize(RaftRequestFields.EnvelopeField, isEnvelope ? 1 : 0);
        byte[] data = GC.AllocateUninitializedArray<byte>(
            WireWriter.BytesFieldSize((int)kind, request.Length) + WireWriter.BytesFieldSize(HeaderField, headerBytes));
        var writer = new WireWriter(data);
        bool headerFirst = (int)kind > HeaderField;
        if (!headerFirst)
            writer.WriteField((int)kind, request);
        writer.WriteLength(HeaderField, headerBytes);
        writer.WriteField(IdField, id);
        if (userBytes > 0)
            writer.WriteField(UserNameField, Encoding.UTF8.GetBytes(userName));
        writer.WriteOptional(AuthRevisionField, (long)identity.AuthRevision);
        if (caller is not null)
            writer.WriteField(RaftRequestFields.CallerField, caller);
        writer.WriteOptional(RaftRequestFields.EnvelopeField, isEnvelope ? 1 : 0);
        if (headerFirst)
            writer.WriteField((int)kind, request);
        return data;
    }
}
