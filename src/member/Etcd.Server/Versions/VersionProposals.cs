using Etcd.Protocol.Errors;
using Etcd.Protocol.Membership;
using Etcd.Protocol.Rpc;
using Etcd.Server.Leading;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;

namespace Etcd.Server.Versions;

/// <summary>Proposes what members tell each other about the cluster, in both dialects.</summary>
internal sealed class VersionProposals(Proposer proposer, RequestIdGenerator ids)
{
    private const string VersionKey = "/0/version";

    public async Task<EtcdError?> PutV2Async(string path, string value, CancellationToken cancellationToken)
    {
        ulong id = ids.Next();
        return (await proposer.ProposeRawAsync(id, EncodePut(id, path, value), cancellationToken)).Error;
    }

    public Task<EtcdError?> SetVersionV2Async(string version, CancellationToken cancellationToken) =>
        PutV2Async(VersionKey, version, cancellationToken);

    public async Task<EtcdError?> SetVersionV2Async(string version, LeaderTerm term)
    {
        ulong id = ids.Next();
        return (await proposer.ProposeRawAsLeaderAsync(id, EncodePut(id, VersionKey, version), term)).Error;
    }

    public async Task<EtcdError?> SetVersionAsync(string version, LeaderTerm term) =>
        (await proposer.ProposeAsLeaderAsync(RequestKind.ClusterVersionSet, new ClusterVersionSetRequest { Ver = version }, term)).Error;

    public async Task<EtcdError?> SetAttributesAsync(ulong memberId, string name, IEnumerable<string> clientUrls, CancellationToken cancellationToken)
    {
        var request = new ClusterMemberAttrSetRequest { MemberID = memberId, MemberAttributes = new Attributes { Name = name } };
        request.MemberAttributes.ClientUrls.AddRange(clientUrls);
        return (await proposer.ProposeOwnAsync(RequestKind.ClusterMemberAttrSet, request, cancellationToken)).Error;
    }

    public async Task<EtcdError?> CancelDowngradeAsync(LeaderTerm term) =>
        (await proposer.ProposeAsLeaderAsync(RequestKind.DowngradeInfoSet, new DowngradeInfoSetRequest { Enabled = false }, term)).Error;

    private static byte[] EncodePut(ulong id, string path, string value) =>
        V2RaftRequest.Encode(new Request { Method = "PUT", Path = path, Val = value }, id);
}
