using Etcd.Certificates.Errors;
using Etcd.Cryptography;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>Makes tokens. The member that an invitation replaces is removed only when the token is used.</summary>
public sealed class Inviter(IMember member, string caDirectory, TimeProvider clock)
{
    private const int MaxAddresses = 5;

    private static readonly TimeSpan s_defaultTtl = TimeSpan.FromMinutes(15), s_longestTtl = TimeSpan.FromHours(24);

    private readonly Vacancy _vacancy = new(member);

    public OpenInvitations Open { get; } = new(member, clock);

    internal ManagedFiles Files { get; init; } = ManagedFiles.Real;

    /// <summary>While a cluster is sealed member by member, one without the setting goes by the others.</summary>
    internal bool NewcomersSeal => Files.Protection.Seal?.IsOn ?? member.HasPeerThatSealsKeys;

    /// <inheritdoc cref="MemberPki.JoinFlags"/>
    internal string JoinFlags { get; init; } = "";

    /// <exception cref="JoinException">The name is taken or unfit, or the cluster has no quorum.</exception>
    /// <exception cref="PkiException">The CAs cannot be read.</exception>
    public async Task<InviteResponse> InviteAsync(InviteRequest request, Asker asker, CancellationToken cancellationToken)
    {
        MemberPlan.CheckName(request.Name);
        if (request.TtlMs < 0 || request.TtlMs > s_longestTtl.TotalMilliseconds)
            throw new JoinException("a token lives for at most 24 hours", "choose a --ttl between 1s and 24h");
        ClusterView cluster = await _vacancy.ReadAsync(cancellationToken);
        StoredMember? replaced = request.RemovingId != 0 ? cluster.Find(request.RemovingId) : Vacancy.HolderOf(request.Name, cluster);
        if (replaced is not null && request.RemovingId == 0)
            _vacancy.CheckIsDown(replaced, request.Name);
        TimeSpan ttl = request.TtlMs == 0 ? s_defaultTtl : TimeSpan.FromMilliseconds(request.TtlMs);
        DateTimeOffset expires = clock.GetUtcNow() + ttl;
        string token = await SignAsync(request.Name, expires, cluster, replaced?.Id ?? 0, isRejoin: false);
        var made = Invitation.Parse(token);
        var entry = new InvitationEntry(request.Name, made.MemberId, expires.ToUnixTimeMilliseconds(), made.ClusterId);
        await Open.RecordAsync(entry, asker, cancellationToken);
        return new InviteResponse
        {
            Token = token,
            NeedsMlDsa = made.NeedsMlDsa,
            JoinFlags = NewcomersSeal ? $"--seal-keys {JoinFlags}".TrimEnd() : JoinFlags,
            Expires = expires.ToUnixTimeMilliseconds(),
            Replaced = replaced is null ? null : StoredMember.ToMessage(replaced),
        };
    }

    /// <summary><c>host:port</c> of those URLs at which a join can be asked for.</summary>
    internal static IEnumerable<string> AddressesOf(IEnumerable<string> peerUrls) => peerUrls
        .Where(static url => url.StartsWith("https://", StringComparison.Ordinal))
        .Select(static url => url["https://".Length..]);

    internal Task<string> InviteBackAsync(string name, ulong oldId, ClusterView cluster) =>
        SignAsync(name, clock.GetUtcNow() + s_defaultTtl, cluster, oldId, isRejoin: true);

    private async Task<string> SignAsync(string name, DateTimeOffset expires, ClusterView cluster, ulong replacedId, bool isRejoin)
    {
        // Joins at the same time should meet at one member, which decides them one after the other.
        IEnumerable<StoredMember> contacts = cluster.Members.Where(other => other.Id != replacedId && other.IsStarted)
            .OrderByDescending(other => (_vacancy.IsUp(other), other.Id == member.LeaderId));
        string[] addresses = [.. AddressesOf(contacts.SelectMany(static other => other.PeerUrls)).Take(MaxAddresses)];
        if (addresses.Length == 0)
        {
            throw new JoinException(
                "no other member has an https peer URL at which the new one could join",
                "check the peer URLs in `etcdctl member list`, and correct them with `etcdctl member update`");
        }
        ClusterAuthority authority = await AuthorityFolder.ReadAsync(caDirectory, Files);
        Ca ca = authority.SignerOf(EtcdRole.Peer);
        var invitation = new Invitation(name, expires, member.ClusterId, SecureRandom.GetBytes(Invitation.SecretBytes), ca.Pin, addresses)
        {
            ReplacedId = replacedId,
            IsRejoin = isRejoin,
            NeedsMlDsa = authority.HasMlDsa,
        };
        return invitation.ToToken(ca.DeriveKey(Invitation.KeyPurpose));
    }
}
