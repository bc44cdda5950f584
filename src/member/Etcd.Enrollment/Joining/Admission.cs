using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Audit.Records;
using Etcd.Certificates.Names;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>What a member needs to know to admit others.</summary>
public sealed record AdmissionOptions(string CaDirectory, TimeSpan CertificateLifetime, int MaxLearners)
{
    /// <summary>What a new member takes over. It may block, and throws if a file cannot be read.</summary>
    public Func<ClusterSettings> ReadSettings { get; init; } = static () => new();

    internal ManagedFiles Files { get; init; } = ManagedFiles.Real;
}

/// <summary>Decides join requests, one at a time (docs/adr/0054-init-and-join.md). Thread-safe.</summary>
/// <remarks>A decision does not end with its connection, so a caller that is killed finds it complete when it asks again.</remarks>
public sealed class Admission(IMember member, AdmissionOptions options, TimeProvider clock, Logger log)
{
    private const int MaxLoggedCharacters = 500;

    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromMinutes(10);

    private readonly Vacancy _vacancy = new(member);
    private readonly ReplicatedList _list = new(member);
    private readonly Inviter _inviter = new(member, options.CaDirectory, clock) { Files = options.Files };

    /// <summary>By member id: the secret of the caller that has used the token here, or for which the id is reserved as a follow-up.
    /// Nobody else gets the CAs' keys for it.</summary>
    private readonly Dictionary<ulong, byte[]> _attempts = [];

    /// <summary>Completes when the request that came last is decided.</summary>
    private Task _last = Task.CompletedTask;

    public PeerAudit Audit { get; init; } = new(member.Audit, clock, log);

    /// <summary>The checks of the peer listeners, for a certificate and its caller's address: null, or why they reject it. Without them
    /// no member rejoins.</summary>
    public Func<X509Certificate2, IPAddress, Task<Problem?>> CheckPeerAsync { get; init; } =
        static (_, _) => Task.FromResult<Problem?>(new("this member cannot check certificates", "ask another member"));

    /// <param name="shown">The caller's certificate, not verified yet.</param>
    internal async Task<JoinResponse> DecideAsync(JoinRequest request, X509Certificate2? shown, IPEndPoint caller)
    {
        // A rejected caller chooses its texts itself.
        var call = new PeerRequest(Verbs.MemberJoin, caller) { Name = MemberPlan.IsName(request.Name) ? request.Name : "" };
        bool hasRights = false;
        try
        {
            Invitation? invitation = request.Token.Length > 0 ? Invitation.Parse(request.Token) : null;
            var route = JoinRoute.Of(invitation, request.Cancels);
            call = call with { Verb = route.Verb };
            if (route.Rights.HasFlag(JoinRights.Token))
                await CheckTokenAsync(invitation!, request);
            if (route.Rights.HasFlag(JoinRights.OwnCertificate))
                call = call with { Certificate = await CheckCertificateAsync(shown, caller.Address, request, invitation) };
            hasRights = true;
            if (route == JoinRoute.Cancel)
                return await InOrderAsync(() => CancelAsync(invitation!, request, call));
            if (!PeerUrls.TryNormalize(request.PeerUrls, out IReadOnlyList<string>? urls, out string? problem))
                throw new JoinException($"the peer URL is not valid: {problem}", "correct --address and --peer-port");
            return invitation is null
                ? await InviteBackAsync(call with { PeerUrls = urls })
                : await InOrderAsync(() => JoinAsync(invitation, request, call with { PeerUrls = urls }));
        }
        catch (JoinException rejection)
        {
            if (!hasRights || !rejection.IsTemporary)
                Audit.Reject(call, "rejected a join request", Shortened(rejection.Message), rejection.Fix);
            return rejection.ToResponse();
        }
    }

    private async Task<JoinResponse> InviteBackAsync(PeerRequest call)
    {
        var holder = Holder.Of(call.Certificate!);
        ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
        if (cluster.Find(holder.MemberId) is not { } old)
        {
            throw new JoinException(
                $"{holder.Name} ({holder.MemberId:x}) is no longer a member: it was removed, or the cluster was restored without it",
                InviteAgain(holder.Name));
        }
        CheckIsSame(old, call);
        if (!_list.Current.Allows(Holder.Member("", old.Id), IssuedList.NameOf(call.Certificate!.PublicKey)))
            throw new JoinException($"the cluster has not certified the caller's key for {holder.Name}", InviteAgain(holder.Name));
        CheckRoom(cluster, old, holder.Name, isRejoin: true);
        call = call with { MemberId = old.Id };
        await AnnounceAsync(call);
        string token = await _inviter.InviteBackAsync(holder.Name, old.Id, cluster);
        log.Info(
            "gave a member a token to replace itself", ("name", call.Name), LogField.Hex("member-id", old.Id),
            ("remote-addr", call.Caller?.ToString()));
        Audit.Record(call, StatusCode.Ok);
        return new JoinResponse { Outcome = Outcome.Accepted, Token = token };
    }

    private async Task<JoinResponse> JoinAsync(Invitation presented, JoinRequest request, PeerRequest call)
    {
        IReadOnlyList<string> urls = call.PeerUrls;
        ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
        Invitation invitation = CurrentOf(presented, request, cluster);
        call = call with { MemberId = invitation.MemberId };
        // A thief can make tokens with the old CA's key, and would get the new keys.
        if (!invitation.IsRejoin && _list.Current.StolenGeneration != 0)
        {
            throw new JoinException(
                "no new member joins during a rotation for stolen keys", $"run etcdctl pki rotate, then {InviteAgain(request.Name)}");
        }
        if (!invitation.IsRejoin)
            await CheckNewcomerAsync(request, urls);
        CheckNotWithdrawn(invitation);
        if (!IsRepeated(invitation, request, urls, cluster))
        {
            CheckUnused(invitation, request, urls, cluster);
            CheckUrls(invitation, call, cluster);
            CheckRoom(cluster, cluster.Find(invitation.ReplacedId), invitation.Name, invitation.IsRejoin);
            await AnnounceAsync(call);
            await AddAsync(invitation, request, urls, cluster);
            // A withdrawal may have been committed just before the learner.
            CheckNotWithdrawn(invitation);
        }
        JoinResponse welcome = await WelcomeAsync(invitation);
        log.Info(
            "admitted a new member as a learner", ("name", call.Name), LogField.Hex("added-peer-id", call.MemberId),
            ("remote-addr", call.Caller?.ToString()));
        Audit.Record(call, StatusCode.Ok);
        return welcome;
    }

    /// <summary>Removes the learner of an <c>etcd join</c> that has failed, and lets the caller repeat the join. Only the caller that has
    /// added the learner may do so.</summary>
    private async Task<JoinResponse> CancelAsync(Invitation presented, JoinRequest request, PeerRequest call)
    {
        ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
        Invitation invitation = CurrentOf(presented, request, cluster);
        call = call with { MemberId = invitation.MemberId };
        // The rejection is temporary, so that the caller asks the next member.
        if (cluster.Find(call.MemberId) is not { IsLearner: true, IsStarted: false } || !IsAttemptOf(call.MemberId, request))
            throw new JoinException("this member has not added a learner for the caller", "ask another member", Outcome.Unavailable);
        await AnnounceAsync(call);
        // This comes before the removal, which may take effect although it times out.
        if (!_inviter.Open.HasEnded(invitation.MemberId))
            await ReserveAsync(invitation.FollowUp(), InvitationOrigin.AskerOf(_list.Current, invitation.MemberId), request);
        try
        {
            await member.ChangeMembershipAsync(new(MembershipAction.Remove, call.MemberId, []), CancellationToken.None);
        }
        catch (EtcdException failure)
        {
            throw Unchanged(failure);
        }
        log.Info("removed the learner of a join that has failed", ("name", call.Name), LogField.Hex("removed-peer-id", call.MemberId));
        Audit.Record(call, StatusCode.Ok);
        return new JoinResponse { Outcome = Outcome.Accepted };
    }

    /// <summary>Keeps a follow-up for this caller alone. It is recorded like any invitation, so an operator can withdraw it.</summary>
    private async Task ReserveAsync(Invitation followUp, Asker? asker, JoinRequest request)
    {
        var entry = new InvitationEntry(followUp.Name, followUp.MemberId, followUp.Expires.ToUnixTimeMilliseconds(), followUp.ClusterId);
        await _inviter.Open.RecordAsync(entry, asker, CancellationToken.None);
        _attempts[followUp.MemberId] = HashOf(request);
    }

    /// <returns>The follow-up that is reserved for the caller, if it has canceled a join with this token; else the token's own invitation.
    /// </returns>
    private Invitation CurrentOf(Invitation presented, JoinRequest request, ClusterView cluster) =>
        presented.WithFollowUps().FirstOrDefault(one => !cluster.IsRemoved(one.MemberId)) is { } next && IsAttemptOf(next.MemberId, request)
            ? next
            : presented;

    /// <summary>Starts a decision when all earlier ones have ended.</summary>
    private async Task<JoinResponse> InOrderAsync(Func<Task<JoinResponse>> decide)
    {
        var decided = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, decided.Task);
        try
        {
            return await decide();
        }
        finally
        {
            decided.SetResult();
        }
    }

    private async Task CheckNewcomerAsync(JoinRequest request, IReadOnlyList<string> urls)
    {
        ClusterAuthority authority = await ReadAuthorityAsync();
        Ca newest = authority.Trusted[^1].Client;
        // A restored cluster at other addresses must be able to grow.
        if (newest.Company?.FindForbidden(newest, HostsOf(urls)) is [var host, ..]
            && newest.Company.FindForbidden(newest, HostsOf(member.Cluster.Current.Members.SelectMany(static one => one.PeerUrls))) is [])
        {
            throw new JoinException($"the name constraints of the company's root forbid {host}", "give --address one that they permit");
        }
        // Releases before sharp.7 send no version. Some of them would store sealed keys in plain text.
        if (request.AuthorityVersion < authority.NeededVersion)
        {
            throw new JoinException(
                $"{request.Name} runs a release that is too old for this cluster", "upgrade etcd on that machine, and repeat the command");
        }
        if (authority.HasMlDsa)
            MemberPlan.CheckMlDsa(request.Name, request.MlDsaProblem);
    }

    private static IEnumerable<string> HostsOf(IEnumerable<string> urls) =>
        urls.Select(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed.IdnHost : null).OfType<string>();

    private async Task CheckTokenAsync(Invitation invitation, JoinRequest request)
    {
        bool isSigned = (await ReadAuthorityAsync()).Trusted
            .Any(set => Invitation.IsSigned(request.Token, set.Peer.DeriveKey(Invitation.KeyPurpose)));
        if (!isSigned || invitation.ClusterId != member.ClusterId)
            throw new JoinException("the token is not from this cluster", InviteAgain(request.Name), Outcome.Expired);
        MemberPlan.CheckInvited(request.Name, invitation);
    }

    private async Task<X509Certificate2> CheckCertificateAsync(
        X509Certificate2? shown, IPAddress caller, JoinRequest request, Invitation? invitation)
    {
        if (shown is null || !(await ReadAuthorityAsync()).Trusted.Any(set => set.Peer.HasIssued(shown)))
            throw new JoinException("the caller has neither a token nor a peer certificate of this cluster", InviteAgain(request.Name));
        DateTimeOffset now = clock.GetUtcNow();
        if (now < new DateTimeOffset(shown.NotBefore) || now > new DateTimeOffset(shown.NotAfter))
            throw new JoinException($"the caller's peer certificate is not valid at {now:u}", ClockFix, Outcome.Unavailable);
        // Not final: the name server may be down, or this member's files out of date.
        if (await CheckPeerAsync(shown, caller) is var (error, fix))
            throw new JoinException($"the peer certificate is not accepted from {caller}: {error}", fix, Outcome.Unavailable);
        var holder = Holder.Of(shown);
        if (invitation is not null && holder.MemberId != invitation.ReplacedId)
            throw new JoinException("the token belongs to another member", InviteAgain(request.Name));
        return holder.Name == request.Name
            ? shown
            : throw new JoinException($"the caller's certificate is that of {holder.Name}", InviteAgain(request.Name));
    }

    private void CheckNotWithdrawn(Invitation invitation)
    {
        if (_inviter.Open.HasEnded(invitation.MemberId))
            throw new JoinException("the invitation was withdrawn", InviteAgain(invitation.Name), Outcome.Expired);
    }

    private bool IsRepeated(Invitation invitation, JoinRequest request, IReadOnlyList<string> urls, ClusterView cluster) =>
        cluster.Find(invitation.MemberId) is { IsStarted: false } added && added.PeerUrls.SequenceEqual(urls)
        && (invitation.IsRejoin || IsAttemptOf(added.Id, request));

    private bool IsAttemptOf(ulong memberId, JoinRequest request) =>
        _attempts.TryGetValue(memberId, out byte[]? attempt) && CryptographicOperations.FixedTimeEquals(attempt, HashOf(request));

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
    }

    private static void CheckUrls(Invitation invitation, PeerRequest call, ClusterView cluster)
    {
        if (invitation.IsRejoin && cluster.Find(invitation.ReplacedId) is { } old)
        {
            CheckIsSame(old, call);
            return;
        }
        foreach (string url in call.PeerUrls)
        {
            if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || parsed.Scheme != Uri.UriSchemeHttps)
                throw new JoinException($"the peer URL {url} is not an https URL", InviteAgain(call.Name));
            // An earlier attempt has removed its former self, so only the certificate says where that was.
            if (invitation.IsRejoin && !AlternativeNames.Of(call.Certificate!).Covers(parsed.IdnHost))
                throw new JoinException($"the caller's certificate is not for its peer URL {url}", InviteAgain(call.Name));
        }
    }

    /// <summary>A copy of a member's machine has its id and the CAs' keys. Only the name and the URLs tell it from the original.</summary>
    private static void CheckIsSame(StoredMember old, PeerRequest call)
    {
        bool hasName = old.IsStarted ? old.Name == call.Name : Invitation.IsIdOf(call.Name, old.Id);
        if (hasName && old.PeerUrls.ToHashSet(StringComparer.Ordinal).SetEquals(call.PeerUrls))
            return;
        throw new JoinException(
            $"member {old.Id:x} is {Vacancy.Names([old])} at {string.Join(", ", old.PeerUrls)}, and a member rejoins only under its own "
                + $"name and peer URL, not as {call.Name} at {string.Join(", ", call.PeerUrls)}",
            $"if this machine is that member, correct its settings; if it is a copy or has moved, {InviteAgain(call.Name)}");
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
            _vacancy.CheckNoOtherRejoins(cluster, replaced?.Id ?? 0);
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
            throw Unchanged(failure);
        }
    }

    /// <summary>The CAs are read after the learner was added: a rotation that begins later waits for it.</summary>
    private async Task<JoinResponse> WelcomeAsync(Invitation invitation)
    {
        ClusterView cluster = member.Cluster.Current;
        var response = new JoinResponse { Outcome = Outcome.Accepted, MemberId = invitation.MemberId };
        response.Members.AddRange(cluster.Members.Where(other => other.Id != invitation.MemberId).Select(StoredMember.ToMessage));
        if (_vacancy.Foreign(cluster) is [_, ..] foreign)
        {
            response.Warnings.Add(
                $"{Vacancy.Names(foreign)} runs Go's etcd, which does not promote learners while it leads; "
                + $"if this member stays a learner: etcdctl member promote {invitation.MemberId:x}");
        }
        if (invitation.IsRejoin)
            return response;
        response.Authority = (await ReadAuthorityAsync()).ToText();
        ClusterSettings shared = ReadSettings();
        response.Settings.Add(shared.Flags);
        if (_inviter.NewcomersSeal)
            response.Settings["seal-keys"] = "true";
        response.Variables.Add(shared.Variables);
        response.WrappedKey = shared.WrappedKey;
        response.Files.Add(shared.Files);
        return response;
    }

    private ClusterSettings ReadSettings()
    {
        try
        {
            return options.ReadSettings();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new JoinException($"the member cannot read a file: {failure.Message}", "see: etcdctl doctor", Outcome.Unavailable);
        }
    }

    internal Task<ClusterAuthority> ReadAuthorityAsync() => AuthorityFolder.ReadAsync(options.CaDirectory, options.Files);

    private async Task AnnounceAsync(PeerRequest call)
    {
        if (!await Audit.AnnounceAsync(call))
            throw new JoinException("the member cannot write its audit log", "its log names the fix", Outcome.Unavailable);
    }

    /// <summary>An error may quote the request.</summary>
    private static string Shortened(string error) => error.Length > MaxLoggedCharacters ? $"{error[..MaxLoggedCharacters]}..." : error;

    /// <returns>Null for a host name.</returns>
    private static string? KindOf(string url) =>
        !Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || !IPAddress.TryParse(parsed.IdnHost, out IPAddress? address) ? null
        : (address.AddressFamily == AddressFamily.InterNetwork ? "an IPv4" : "an IPv6")
            + (IPAddress.IsLoopback(address) ? " loopback" : "");

    private static byte[] HashOf(JoinRequest request) => SHA256.HashData(request.Attempt.Span);

    private static string ClockFix => "set the clocks of both machines: timedatectl set-ntp true";

    private static JoinException Unchanged(EtcdException failure) =>
        new($"the membership did not change: {failure.Message}", "see: etcdctl doctor", Outcome.Wait);

    private static JoinException Used(string name) => new("the token has been used", InviteAgain(name), Outcome.Used);

    private static string InviteAgain(string name) =>
        ShellLine.Of($"get a new token for `etcd join`: etcdctl member invite {(MemberPlan.IsName(name) ? name : "NAME")}");
}
