using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Requests;
using Etcd.Server;
using Etcd.Store.Membership;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>What a member needs to know to admit others.</summary>
/// <param name="Settings">By flag: what a new member takes over.</param>
public sealed record AdmissionOptions(
    string CaDirectory, TimeSpan CertificateLifetime, int MaxLearners, IReadOnlyDictionary<string, string> Settings);

/// <summary>Decides join requests, one at a time (docs/adr/0054-init-and-join.md). Thread-safe.</summary>
/// <remarks>A decision does not end with its connection, so a caller that is killed finds it complete when it asks again.</remarks>
public sealed class Admission(IMember member, AdmissionOptions options, TimeProvider clock, Logger log)
{
    private const int AuditBytes = 2048;

    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromMinutes(10);

    private readonly Vacancy _vacancy = new(member);
    private readonly Inviter _inviter = new(member, options.CaDirectory, clock);

    /// <summary>By member id: the secret of the caller that has used the token here. Nobody else gets the CAs' keys for it.</summary>
    private readonly Dictionary<ulong, byte[]> _attempts = [];

    /// <summary>Completes when the request that came last is decided.</summary>
    private Task _last = Task.CompletedTask;

    /// <param name="shown">The caller's certificate, not verified yet.</param>
    internal async Task<JoinResponse> DecideAsync(JoinRequest request, X509Certificate2? shown, IPEndPoint caller)
    {
        JoinResponse response;
        try
        {
            response = request.Token.Length == 0 ? await InviteBackAsync(request, shown) : await JoinAsync(request, shown, caller);
        }
        catch (JoinException rejection)
        {
            response = rejection.ToResponse();
            if (rejection.IsTemporary)
                return response;
        }
        if (response.Token.Length == 0)
            Report(request, response, caller);
        return response;
    }

    private async Task<JoinResponse> InviteBackAsync(JoinRequest request, X509Certificate2? shown)
    {
        Holder holder = Identify(shown, request);
        ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
        if (cluster.Find(holder.MemberId) is not { } old)
        {
            throw new JoinException(
                $"{holder.Name} ({holder.MemberId:x}) is no longer a member: it was removed, or the cluster was restored without it",
                InviteAgain(holder.Name));
        }
        CheckRoom(cluster, old, holder.Name, isRejoin: true);
        return new JoinResponse { Outcome = Outcome.Accepted, Token = _inviter.InviteBack(holder.Name, old.Id, cluster) };
    }

    private async Task<JoinResponse> JoinAsync(JoinRequest request, X509Certificate2? shown, IPEndPoint caller)
    {
        Invitation invitation = Verify(request, shown);
        if (!PeerUrls.TryNormalize(request.PeerUrls, out IReadOnlyList<string>? urls, out string? problem))
            throw new JoinException($"the peer URL is not valid: {problem}", "correct --address and --peer-port");
        var decided = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, decided.Task);
        try
        {
            ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
            if (!IsRepeated(invitation, request, urls, cluster))
            {
                CheckUnused(invitation, request, urls, cluster);
                await AnnounceAsync(request, caller);
                await AddAsync(invitation, request, urls, cluster);
            }
            return Welcome(invitation);
        }
        finally
        {
            decided.SetResult();
        }
    }

    private Invitation Verify(JoinRequest request, X509Certificate2? shown)
    {
        var invitation = Invitation.Parse(request.Token);
        bool isSigned = AuthorityFolder.Read(options.CaDirectory).Trusted
            .Any(set => Invitation.IsSigned(request.Token, set.Peer.DeriveKey(Invitation.KeyPurpose)));
        if (!isSigned || invitation.ClusterId != member.ClusterId)
            throw new JoinException("the token is not from this cluster", InviteAgain(request.Name), Outcome.Expired);
        MemberPlan.CheckInvited(request.Name, invitation);
        if (invitation.IsRejoin && Identify(shown, request).MemberId != invitation.ReplacedId)
            throw new JoinException("the token belongs to another member", InviteAgain(request.Name));
        return invitation;
    }

    private Holder Identify(X509Certificate2? shown, JoinRequest request)
    {
        if (shown is null || !AuthorityFolder.Read(options.CaDirectory).Trusted.Any(set => set.Peer.HasIssued(shown)))
            throw new JoinException("the caller has neither a token nor a peer certificate of this cluster", InviteAgain(request.Name));
        DateTimeOffset now = clock.GetUtcNow();
        return now >= new DateTimeOffset(shown.NotBefore) && now <= new DateTimeOffset(shown.NotAfter)
            ? Holder.Of(shown)
            : throw new JoinException($"the caller's peer certificate is not valid at {now:u}", ClockFix, Outcome.Unavailable);
    }

    private bool IsRepeated(Invitation invitation, JoinRequest request, IReadOnlyList<string> urls, ClusterView cluster) =>
        cluster.Find(invitation.MemberId) is { IsStarted: false } added && added.PeerUrls.SequenceEqual(urls)
        && (invitation.IsRejoin
            || (_attempts.TryGetValue(added.Id, out byte[]? attempt) && CryptographicOperations.FixedTimeEquals(attempt, HashOf(request))));

    private void CheckUnused(Invitation invitation, JoinRequest request, IReadOnlyList<string> urls, ClusterView cluster)
    {
        string name = invitation.Name;
        if (cluster.Find(invitation.MemberId) is not null || cluster.IsRemoved(invitation.MemberId))
            throw Used(name);
        CheckTime(invitation, request);
        if (Vacancy.HolderOf(name, cluster) is { } holder && holder.Id != invitation.ReplacedId)
        {
            throw new JoinException(
                $"a member called {name} has joined since the token was made, at {string.Join(", ", holder.PeerUrls)}",
                $"choose another name, or stop that member and {InviteAgain(name)}");
        }
        if (cluster.Members.FirstOrDefault(other => other.Id != invitation.ReplacedId && other.PeerUrls.Intersect(urls).Any()) is { } owner)
        {
            throw new JoinException(
                $"{string.Join(", ", urls)} is the peer URL of the member {Vacancy.Names([owner])}",
                $"choose another --address or --peer-port; or, if that member is gone for good: etcdctl member remove {owner.Id:x}");
        }
        string[] known = [.. cluster.Members.SelectMany(static other => other.PeerUrls)];
        if (!invitation.IsRejoin && KindOf(urls[0]) is { } kind && known.All(url => KindOf(url) is { } other && other != kind))
        {
            throw new JoinException(
                $"{urls[0]} is {kind} address, and the members could not connect to it from theirs, such as {known[0]}",
                "give --address one of the same kind as theirs");
        }
        CheckRoom(cluster, cluster.Find(invitation.ReplacedId), name, invitation.IsRejoin);
    }

    private void CheckTime(Invitation invitation, JoinRequest request)
    {
        DateTimeOffset now = clock.GetUtcNow();
        if (now > invitation.Expires)
        {
            throw new JoinException(
                $"the token expired at {invitation.Expires:u}; the member's clock says {now:u}",
                InviteAgain(invitation.Name),
                Outcome.Expired);
        }
        // The new member signs its certificates by its own clock.
        double aheadSeconds = ((double)request.Time - now.ToUnixTimeMilliseconds()) / 1000;
        double tolerated = Math.Min(s_clockTolerance.TotalSeconds, options.CertificateLifetime.TotalSeconds / 5);
        if (Math.Abs(aheadSeconds) > tolerated)
        {
            string difference = GoDuration.Format(TimeSpan.FromSeconds(Math.Round(Math.Min(Math.Abs(aheadSeconds), int.MaxValue))));
            throw new JoinException(
                $"the clock of this machine is {difference} {(aheadSeconds > 0 ? "ahead of" : "behind")} the member's, which says {now:u}",
                ClockFix,
                invitation.IsRejoin ? Outcome.Unavailable : Outcome.Rejected);
        }
    }

    private void CheckRoom(ClusterView cluster, StoredMember? replaced, string name, bool isRejoin)
    {
        // The others may take a moment to notice that the caller's former self has stopped.
        if (replaced is not null)
            _vacancy.CheckIsDown(replaced, name, isRejoin ? Outcome.Wait : Outcome.Rejected);
        if (isRejoin)
            Vacancy.CheckNoOtherRejoins(cluster, replaced?.Id ?? 0);
        _vacancy.CheckRoom(cluster, replaced?.Id ?? 0, options.MaxLearners);
    }

    private async Task AddAsync(Invitation invitation, JoinRequest request, IReadOnlyList<string> urls, ClusterView cluster)
    {
        foreach (ulong done in _attempts.Keys.Where(id => cluster.IsRemoved(id) || cluster.Find(id) is { IsStarted: true }).ToList())
            _attempts.Remove(done);
        try
        {
            if (cluster.Find(invitation.ReplacedId) is not null)
                await member.ChangeMembershipAsync(new(MembershipAction.Remove, invitation.ReplacedId, []), CancellationToken.None);
            // Before the proposal, which may take effect although it times out.
            _attempts[invitation.MemberId] = HashOf(request);
            await member.ChangeMembershipAsync(new(MembershipAction.AddLearner, invitation.MemberId, urls), CancellationToken.None);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.MemberExists && !invitation.IsRejoin)
        {
            _attempts.Remove(invitation.MemberId);
            throw Used(invitation.Name);
        }
        catch (EtcdException failure)
        {
            // The next request sees what has taken effect, and gets the exact reason.
            throw new JoinException($"the membership did not change: {failure.Message}", "see: etcdctl doctor", Outcome.Wait);
        }
    }

    /// <summary>The CAs are read after the learner was added: a rotation that begins later waits for it.</summary>
    private JoinResponse Welcome(Invitation invitation)
    {
        ClusterView cluster = member.Cluster.Current;
        var response = new JoinResponse { Outcome = Outcome.Accepted, MemberId = invitation.MemberId };
        response.Members.AddRange(cluster.Members.Where(other => other.Id != invitation.MemberId).Select(Vacancy.ToMessage));
        if (_vacancy.Foreign(cluster) is [_, ..] foreign)
        {
            response.Warnings.Add(
                $"{Vacancy.Names(foreign)} runs Go's etcd, which does not promote learners while it leads; "
                + $"if this member stays a learner: etcdctl member promote {invitation.MemberId:x}");
        }
        if (invitation.IsRejoin)
            return response;
        response.Authority = AuthorityFolder.Read(options.CaDirectory).ToText();
        foreach ((string flag, string value) in options.Settings)
            response.Settings[flag] = value;
        return response;
    }

    /// <summary>In the blocking modes of the audit log, the intent is on disk before anything changes.</summary>
    private async Task AnnounceAsync(JoinRequest request, IPEndPoint caller)
    {
        if (member.Audit is not { Mode: not AuditMode.Batch } audit)
            return;
        AuditEvent intent = EventOf(caller) with { Stage = Stage.Received };
        if (!await audit.AddDurablyAsync(ref intent, SubjectOf(request, 0)) && audit.Mode == AuditMode.BlockingStrict)
            throw new JoinException("the member cannot write its audit log", "its log names the fix", Outcome.Unavailable);
    }

    private void Report(JoinRequest request, JoinResponse response, IPEndPoint caller)
    {
        bool isAccepted = response.Outcome == Outcome.Accepted;
        if (isAccepted)
        {
            log.Info(
                "admitted a new member as a learner", ("name", request.Name), LogField.Hex("added-peer-id", response.MemberId),
                ("remote-addr", caller.ToString()));
        }
        else
        {
            log.Warn("rejected a join request", ("remote-addr", caller.ToString()), ("error", response.Error));
        }
        AuditEvent happened = EventOf(caller) with { IsRejected = !isAccepted };
        happened.End(isAccepted ? StatusCode.Ok : StatusCode.PermissionDenied, isAccepted ? null : response.Error);
        member.Audit?.Add(ref happened, SubjectOf(request, response.MemberId));
    }

    private AuditEvent EventOf(IPEndPoint caller) => new()
    {
        UtcTicks = clock.GetUtcNow().UtcTicks,
        Verb = Verbs.MemberJoin,
        Requester = new Requester { Address = caller.ToString(), Via = "peer" },
    };

    private static Subject SubjectOf(JoinRequest request, ulong memberId)
    {
        var subject = new Subject();
        subject.Begin(AuditBytes);
        // A rejected caller chooses these texts itself.
        if (MemberPlan.IsName(request.Name))
            subject.Add(Detail.Name, request.Name);
        if (memberId != 0)
        {
            RequestReader.AddId(Detail.Member, memberId, subject);
            subject.Add(Detail.PeerUrls, string.Join(',', request.PeerUrls));
        }
        return subject;
    }

    /// <returns>Null for a host name.</returns>
    private static string? KindOf(string url) =>
        !Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || !IPAddress.TryParse(parsed.IdnHost, out IPAddress? address) ? null
        : (address.AddressFamily == AddressFamily.InterNetwork ? "an IPv4" : "an IPv6")
            + (IPAddress.IsLoopback(address) ? " loopback" : "");

    private static byte[] HashOf(JoinRequest request) => SHA256.HashData(request.Attempt.Span);

    private static string ClockFix => "set the clocks of both machines: timedatectl set-ntp true";

    private static JoinException Used(string name) => new("the token has been used", InviteAgain(name), Outcome.Used);

    private static string InviteAgain(string name) =>
        $"get a new token for `etcd join`: etcdctl member invite {(MemberPlan.IsName(name) ? name : "NAME")}";
}
