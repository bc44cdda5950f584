using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Choosing;
using Etcd.Server.Peers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Network;

/// <summary>Single questions from one life of a member to others.</summary>
internal sealed class PeerLine(VirtualNetwork network, SimMember self, SimProcess process) : IPeerCalls
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    public async Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken)
    {
        self.SilentUrls.Add(peerUrl);
        PeerMembers members = await AskAsync(
            peerUrl, static peer => Task.FromResult(new PeerMembers(peer.ClusterId, peer.Members)), cancellationToken);
        self.SilentUrls.Remove(peerUrl);
        return members;
    }

    public Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => Task.FromResult(
            network.At(peerUrl)!.AsGo is null ? answers.Versions : GoPeer.Restrict(answers.Versions)), cancellationToken);

    public Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, static answers => answers.IsDowngradeEnabledAsync(CancellationToken.None).AsTask(), cancellationToken);

    public Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => answers.RenewLeaseHereAsync(leaseId, CancellationToken.None).AsTask(), cancellationToken);

    public Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => answers.LeaseTimeToLiveHereAsync(leaseId, withKeys, CancellationToken.None).AsTask(), cancellationToken);

    public Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken) =>
        AskAsync(
            peerUrl, async answers => network.At(peerUrl)!.AsGo is null ? await answers.LeaseBatchHereAsync(batch, default) : null,
            cancellationToken);

    public Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => answers.PromoteHereAsync(memberId, token, CancellationToken.None).AsTask(), cancellationToken);

    public Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => Task.FromResult(answers.HashKv(revision, CancellationToken.None)), cancellationToken);

    public Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, static answers => answers.ConditionAsync(CancellationToken.None).AsTask(), cancellationToken);

    public Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, static answers => Task.FromResult(answers.WrappedKey.ToArray()), cancellationToken);

    public Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, answers => answers.IsSessionOpenAsync(token, CancellationToken.None).AsTask(), cancellationToken);

    public Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken) =>
        AskAsync(peerUrl, each => Task.FromResult(each.ClusterId == clusterId ? each.ArchiveClaim.ToArray() : []), cancellationToken);

    public Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken) => AskAsync(
        peerUrl, async answers => network.At(peerUrl)!.AsGo is null ? await answers.MeasureFitnessAsync() : null, cancellationToken);

    public Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken) =>
        AskAsync<Stream>(peerUrl, async answers =>
        {
            var database = new MemoryStream();
            await answers.SendDatabaseAsync(memberId, database, CancellationToken.None);
            if (network.Loses())
                database.SetLength(database.Length / 2);
            database.Position = 0;
            return database;
        }, cancellationToken);

    public Task<AuthorityReport?> OfferAsync(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken)
    {
        (AuthorityOffer sent, string shown) = (offer.Clone(), self.Managed!.Read(ManagedMachine.Layout.Peer("").Certificate));
        return AskAsync<AuthorityReport?>(peerUrl, async _ =>
        {
            ManagedLife life = network.At(peerUrl)!.Managed!.Life!;
            return await life.Managed.Exchange.RespondAsync(sent, ParsedOnce.ReadOne(shown), CancellationToken.None)
                ?? throw new PeerCallException("this needs a certificate of the peers' CA");
        }, cancellationToken);
    }

    private Task<T> AskAsync<T>(string url, Func<IPeerAnswers, Task<T>> ask, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>();
        CancellationTokenRegistration leaving = cancellationToken.UnsafeRegister(_ => done.TrySetCanceled(cancellationToken), null);
        process.After(s_patience, "question lost", () =>
        {
            leaving.Dispose();
            done.TrySetException(new PeerCallException($"{url} does not answer"));
        });
        if (network.At(url) is not { Process: { } life } target || !network.Reaches(self, target))
            process.After(TimeSpan.FromMilliseconds(50), "no connection", () => done.TrySetException(new PeerCallException($"{url} cannot be reached")));
        else if (!network.Loses())
            life.After(network.Delay(self, target), "question", () => _ = AnswerAsync(target));
        return done.Task;

        async Task AnswerAsync(SimMember target)
        {
            if (target.Running is not { } member || !network.Reaches(self, target))
                return;
            Action answer;
            try
            {
                T found = await ask(member.PeerAnswers);
                answer = () => done.TrySetResult(found);
            }
            catch (Exception exception) when (exception is EtcdException or IOException or OperationCanceledException)
            {
                answer = () => done.TrySetException(new PeerCallException($"{url}: {exception.Message}", exception));
            }
            if (network.Reaches(target, self) && !network.Loses())
                process.After(network.Delay(target, self), "answer", answer);
        }
    }
}
