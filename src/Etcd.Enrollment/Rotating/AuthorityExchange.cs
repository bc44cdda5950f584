using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Errors;
using Etcd.Protocol.Certificates;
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
/// a removed member does, can make a peer certificate and call.</remarks>
public sealed class AuthorityExchange(
    IMember member, CertificateKeeper keeper, VisitLog visits, Revocation revocation, PostOffer post, TimeProvider clock)
{
    // Two of them fit into etcdctl's default time limit.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>The other side of <see cref="WithAsync"/>.</summary>
    /// <param name="caller">Its connection may be older than the last rotation.</param>
    /// <returns>Null if the caller is not a peer.</returns>
    public async Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken)
    {
        if (keeper.Authority is not { } own)
            return Report(offered: null);
        if (caller is null || !own.Trusted.Any(set => set.Peer.HasIssued(caller)))
            return null;
        if (offer is { Authority.Length: 0, Position: { } position } && Positions.Of(own).IsAfter(position)
            && member.Cluster.Current.Find(offer.MemberId) is { } behind)
        {
            try
            {
                await WithAsync(behind, static _ => { }, cancellationToken);
            }
            catch (PeerCallException)
            {
                // The caller sees that it is still behind, and asks again.
            }
        }
        return Report(offer.Authority.Length > 0 ? offer.Authority : null);
    }

    /// <summary>Where this member is, after it has brought its files in line.</summary>
    internal AuthorityReport Report(string? offered)
    {
        (ClusterAuthority? authority, string? failure) = keeper.Change(stored =>
            offered is not null && Parse(offered) is var other && Positions.Of(other).IsAfter(Positions.Of(stored)) ? other : null);
        var report = new AuthorityReport
        {
            MemberId = member.MemberId,
            Position = authority is null ? null : Positions.Of(authority),
            Problem = failure ?? "",
            Now = clock.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        if (authority is { Step: RotationStep.Callers })
            report.Visits.AddRange(visits.Report(authority.Next!.Client.Subject, revocation.IsRemoved));
        return report;
    }

    /// <param name="found">Gets where that member was, if it was behind.</param>
    /// <returns>Null if that member does not manage certificates.</returns>
    /// <exception cref="PeerCallException">It cannot be reached.</exception>
    internal async Task<AuthorityReport?> WithAsync(StoredMember peer, Action<AuthorityPosition> found, CancellationToken cancellationToken)
    {
        var failure = new PeerCallException("it has no https peer URL");
        foreach (string url in peer.PeerUrls.Where(static url => url.Split(':')[0] is "https" or "unixs"))
        {
            try
            {
                return await AtAsync(url, peer.Id, found, cancellationToken);
            }
            catch (PeerCallException failed)
            {
                failure = failed;
            }
        }
        throw failure;
    }

    private async Task<AuthorityReport?> AtAsync(string url, ulong id, Action<AuthorityPosition> found, CancellationToken cancellationToken)
    {
        ClusterAuthority own = keeper.Authority!;
        var offer = new AuthorityOffer { MemberId = member.MemberId, Position = Positions.Of(own) };
        AuthorityReport? report = await PostAsync(url, offer, cancellationToken);
        if (report is not null && report.MemberId != id)
            throw new PeerCallException($"{url} leads to member {report.MemberId:x}");
        if (report?.Position is null || !offer.Position.IsAfter(report.Position))
            return report;
        found(report.Position);
        offer.Authority = own.ToText();
        return await PostAsync(url, offer, cancellationToken);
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
            throw new PkiException($"cannot read the CAs that another member sent: {error.Message}", "run the same release on all members");
        }
    }
}
