using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Rotating;

/// <summary>Posts an offer to a peer URL.</summary>
/// <returns>Null if that member does not manage certificates.</returns>
/// <exception cref="PeerCallException">It did not respond.</exception>
public delegate Task<AuthorityReport?> PostOffer(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken);

/// <summary>Brings two members to the later of their two states of the CAs.</summary>
/// <remarks>Keys are only ever sent to an https peer URL of the membership, and never in a response: whoever has the old CA's key, as
/// a removed member does, can make a peer certificate and call. For the same reason a member takes only CAs whose hash is in
/// the log.</remarks>
public sealed class AuthorityExchange(
    IMember member, CertificateKeeper keeper, ReplicatedList list, VisitLog visits, Gate gate, PostOffer post, TimeProvider clock)
{
    // Two of them fit into etcdctl's default time limit.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>The other side of <see cref="WithAsync"/>.</summary>
    /// <param name="caller">Its connection may be older than the last rotation.</param>
    /// <returns>Null if the caller is not a peer.</returns>
    public async Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken)
    {
        if (keeper.Authority is not { } own)
            return await ReportAsync([]);
        if (caller is null || !own.Trusted.Any(set => set.Peer.HasIssued(caller)))
            return null;
        if (offer is { Authority.Length: 0, Position: { } position } && Positions.Of(own).IsAfter(position)
            && member.Cluster.Current.Find(offer.MemberId) is { } behind)
        {
            try
            {
                await WithAsync(behind, [], static _ => { }, cancellationToken);
            }
            catch (PeerCallException)
            {
                // The caller sees that it is still behind, and asks again.
            }
        }
        if (offer.Authority.Length == 0 || await IsAgreedAsync(offer.Authority, cancellationToken))
            return await ReportAsync(offer.Renewed, offer.Authority.Length > 0 ? offer.Authority : null);
        AuthorityReport rejection = await ReportAsync([]);
        rejection.Problem = "it was sent CAs that its log does not have; let it catch up, and run the same release on all members";
        return rejection;
    }

    /// <summary>Where this member is, after it has brought its files in line.</summary>
    /// <param name="renewed">See <see cref="AuthorityOffer.Renewed"/>.</param>
    internal async Task<AuthorityReport> ReportAsync(IReadOnlyCollection<string> renewed, string? offered = null)
    {
        (ClusterAuthority? authority, string? failure) = await keeper.ChangeAsync(stored =>
            offered is not null && Parse(offered) is var other && Positions.Of(other).IsAfter(Positions.Of(stored)) ? other : null);
        var report = new AuthorityReport
        {
            MemberId = member.MemberId,
            Position = authority is null ? null : Positions.Of(authority),
            Problem = failure ?? "",
            Now = clock.GetUtcNow().ToUnixTimeMilliseconds(),
            Version = ClusterAuthority.Version,
            ServerHosts = { keeper.ServerHosts },
            MlDsaProblem = KeyTypes.FindMlDsaProblem(keeper.TlsMaxVersion),
        };
        if (authority is { Step: RotationStep.Trust } && CaSet.TypeOf(authority.Next!.Peer) != CaSet.TypeOf(authority.Current.Peer))
            await AddKeysAsync(report);
        if (authority is { Step: RotationStep.Callers, ReplacesPeersOnly: false })
        {
            visits.AskToReconnect(renewed, authority.Next!.Client.Reference);
            report.Visits.AddRange(visits.Report(authority.Next.Client.Reference, gate.IsRemoved));
        }
        return report;
    }

    /// <param name="renewed">See <see cref="AuthorityOffer.Renewed"/>.</param>
    /// <param name="found">Gets where that member was, if it was behind.</param>
    /// <returns>Null if that member does not manage certificates.</returns>
    /// <exception cref="PeerCallException">It cannot be reached.</exception>
    internal async Task<AuthorityReport?> WithAsync(
        StoredMember peer, IReadOnlyCollection<string> renewed, Action<AuthorityPosition> found, CancellationToken cancellationToken)
    {
        var failure = new PeerCallException("it has no https peer URL");
        foreach (string url in peer.PeerUrls.Where(static url => url.Split(':')[0] is "https" or "unixs"))
        {
            try
            {
                return await AtAsync(url, peer.Id, renewed, found, cancellationToken);
            }
            catch (PeerCallException failed)
            {
                failure = failed;
            }
        }
        throw failure;
    }

    private async Task<AuthorityReport?> AtAsync(
        string url, ulong id, IReadOnlyCollection<string> renewed, Action<AuthorityPosition> found, CancellationToken cancellationToken)
    {
        ClusterAuthority own = keeper.Authority!;
        var offer = new AuthorityOffer { MemberId = member.MemberId, Position = Positions.Of(own), Renewed = { renewed } };
        AuthorityReport? report = await PostAsync(url, offer, cancellationToken);
        if (report is not null && report.MemberId != id)
            throw new PeerCallException($"{url} leads to member {report.MemberId:x}");
        if (report?.Position is null || report.Version < own.NeededVersion || !offer.Position.IsAfter(report.Position))
            return report;
        found(report.Position);
        offer.Authority = own.ToText();
        try
        {
            await list.AddAsync(IssuedList.EntryOf(offer.Authority), cancellationToken);
        }
        catch (EtcdException failed)
        {
            throw new PeerCallException($"the CAs for it could not be recorded: {failed.Message}");
        }
        return await PostAsync(url, offer, cancellationToken);
    }

    private async Task<bool> IsAgreedAsync(string offered, CancellationToken cancellationToken)
    {
        ListEntry entry = IssuedList.EntryOf(offered);
        // The sender may have applied the entry a moment earlier.
        if (!list.Current.Has(entry))
            await TryBrieflyAsync(patience => member.ReadBarrierAsync(patience).AsTask(), cancellationToken);
        return list.Current.Has(entry);
    }

    /// <summary>Lists this member's next peer key, and reports which keys it would accept.</summary>
    private async Task AddKeysAsync(AuthorityReport report)
    {
        OwnKeys? keys = keeper.Keys;
        await TryBrieflyAsync(ListAsync, CancellationToken.None);
        report.NextKey = keys?.NextPeer ?? "";
        report.ListedKeys.AddRange(member.Cluster.Current.Members.SelectMany(one => list.Current.KeysOf(Holder.Member("", one.Id))));

        async Task ListAsync(CancellationToken patience)
        {
            await member.ReadBarrierAsync(patience);
            if (keys is not null)
                await list.AddAsync(keys.MemberEntry, patience);
        }
    }

    /// <summary>For work that needs a quorum, and whose result the caller checks.</summary>
    private async Task TryBrieflyAsync(Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource(s_patience / 2, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        try
        {
            await work(either.Token);
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private async Task<AuthorityReport?> PostAsync(string url, AuthorityOffer offer, CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource(s_patience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        try
        {
            return await post(url, offer, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerCallException($"{url} did not respond within {s_patience.TotalSeconds:0} s");
        }
    }

    private static ClusterAuthority Parse(string offered)
    {
        try
        {
            return ClusterAuthority.Parse(offered);
        }
        catch (PkiException error)
        {
            throw error.IsUnsupportedKey() ? error.About("the CAs that another member sent")
                : new PkiException($"cannot read the CAs that another member sent: {error.Message}", "run the same release on all members");
        }
    }
}
