using Etcd.Protocol.Errors;
using Etcd.Protocol.Membership;
using Etcd.Protocol.Rpc;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;

namespace Etcd.Server.Versions;

/// <summary>Proposes what members tell each other about the cluster, in both dialects.</summary>
internal sealed class VersionProposals(Proposer proposer, RequestIdGenerator ids)
{
    public async Task<EtcdError?> PutV2Async(string path, string value, CancellationToken cancellationToken)
    {
        ulong id = ids.Next();
        byte[] data = V2RaftRequest.Encode(new Request { Method = "PUT", Path = path, Val = value }, id);
        return (await proposer.ProposeRawAsync(id, data, cancellationToken)).Error;
    }

    public async Task<EtcdError?> SetVersionAsync(string version, CancellationToken cancellationToken) =>
        (await proposer.ProposeOwnAsync(RequestKind.ClusterVersionSet, new ClusterVersionSetRequest { Ver = version }, cancellationToken)).Error;

    public async Task<EtcdError?> SetAttributesAsync(ulong memberId, string name, IEnumerable<string> clientUrls, CancellationToken cancellationToken)
    {
        var request = new ClusterMemberAttrSetRequest { MemberID = memberId, MemberAttributes = new Attributes { Name = name } };
        request.MemberAttributes.ClientUrls.AddRange(clientUrls);
        return (await proposer.ProposeOwnAsync(RequestKind.ClusterMemberAttrSet, request, cancellationToken)).Error;
    }

    public async Task<EtcdError?> CancelDowngradeAsync(CancellationToken cancellationToken) =>
        (await proposer.ProposeOwnAsync(RequestKind.DowngradeInfoSet, new DowngradeInfoSetRequest { Enabled = false }, cancellationToken)).Error;
}
