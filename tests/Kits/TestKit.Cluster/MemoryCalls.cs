using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Server.Peers;

namespace Etcd.TestKit.Cluster;

/// <summary>Asks another member of the same process.</summary>
internal sealed class MemoryCalls(MemoryNetwork network) : IPeerCalls
{
    public async Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken)
    {
        await Task.CompletedTask;
        IPeerAnswers answers = network.Ask(peerUrl);
        return new PeerMembers(answers.ClusterId, answers.Members);
    }

    public async Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken)
    {
        await Task.CompletedTask;
        return network.Disguises(peerUrl, network.Ask(peerUrl).Versions);
    }

    public async Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken) =>
        await network.Ask(peerUrl).IsDowngradeEnabledAsync(cancellationToken);

    public async Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken)
    {
        long? granted = await network.Ask(peerUrl).RenewLeaseHereAsync(leaseId, cancellationToken);
        if (granted is not null)
            await network.BeforeResponse(cancellationToken);
        return granted;
    }

    public async Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        await network.Ask(peerUrl).LeaseTimeToLiveHereAsync(leaseId, withKeys, cancellationToken);

    public async Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken)
    {
        LeaseBatchResponse response = await network.Ask(peerUrl).LeaseBatchHereAsync(batch, cancellationToken);
        if (response.Results[0].Outcome != LeaseOutcome.NotLeader)
            await network.BeforeResponse(cancellationToken);
        return response;
    }

    public async Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken)
    {
        EtcdError? refusal = await network.Ask(peerUrl).PromoteHereAsync(memberId, token, cancellationToken);
        if (refusal is null)
            await network.BeforeResponse(cancellationToken);
        return refusal;
    }

    public async Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken)
    {
        if (revision != PeerHash.NoRecords)
            await network.DelaysHash(peerUrl, cancellationToken);
        return network.Tampers(peerUrl, network.Ask(peerUrl).HashKv(revision, cancellationToken));
    }

    public async Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken) =>
        await network.Ask(peerUrl).ConditionAsync(cancellationToken);

    public async Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken)
    {
        await Task.CompletedTask;
        return network.Ask(peerUrl).WrappedKey.ToArray();
    }

    public async Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken) =>
        await network.Ask(peerUrl).IsSessionOpenAsync(token, cancellationToken);

    public async Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken)
    {
        await Task.CompletedTask;
        IPeerAnswers answers = network.Ask(peerUrl);
        return answers.ClusterId == clusterId ? answers.ArchiveClaim.ToArray() : [];
    }

    public async Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken) =>
        await network.Ask(peerUrl).MeasureFitnessAsync();

    public async Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken)
    {
        var database = new MemoryStream();
        await network.Ask(peerUrl).SendDatabaseAsync(memberId, database, cancellationToken);
        database.Position = 0;
        return database;
    }
}
