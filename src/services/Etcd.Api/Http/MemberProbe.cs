using Etcd.Api.Health;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.Http;

/// <summary>The read that health checks make, with the rights of the server itself.</summary>
internal sealed class MemberProbe(IMember member, ServiceHealth health)
{
    private static readonly byte[] s_request = new RangeRequest { Key = ByteString.CopyFrom(0), KeysOnly = true, Limit = 1 }.ToByteArray();

    /// <param name="isSerializable">False: needs a member that serves clients, a disk that responds, a quorum and no fence.</param>
    /// <exception cref="EtcdException">The read was refused or timed out.</exception>
    public async ValueTask ReadAsync(bool isSerializable, CancellationToken cancellationToken)
    {
        if (!isSerializable)
        {
            if (health.IsStopping)
                throw new EtcdException(EtcdError.Stopped);
            if (!member.IsReady)
                throw new EtcdException(EtcdError.NotReady with { Message = ReadinessText.Of(member) });
            await member.WaitForProgressAsync(cancellationToken);
            await member.ReadBarrierAsync(cancellationToken);
            if (member.IsFenced)
                throw new EtcdException(EtcdError.Fenced);
        }
        EtcdError? refusal = member.Kv.Range(s_request, out RangeReply? reply);
        reply?.Dispose();
        if (refusal is not null)
            throw new EtcdException(refusal);
    }
}
