using Etcd.Client;
using Etcd.Doctor.Checks;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;

namespace Etcd.Doctor.Reading;

/// <summary>Asks a whole cluster, from outside.</summary>
/// <param name="client">For what needs a log-in, and for members that serve no metrics at their client URL.</param>
/// <param name="reader">For everything else.</param>
/// <param name="limit">For each call.</param>
public sealed class ClusterSurvey(EtcdClient client, MemberReader reader, TimeSpan limit, TimeProvider clock)
{
    // Each lease is a call.
    private const int MostLeases = 100;
    private static readonly TimeSpan s_secondLook = TimeSpan.FromSeconds(1), s_diskWatch = TimeSpan.FromSeconds(3);

    private readonly TimedCalls _calls = new(limit);

    /// <summary>Finds the members that the cluster lists, and the given endpoints that are none of its client URLs.</summary>
    /// <param name="endpoints">As users write them.</param>
    /// <param name="hasTls">What endpoints without a scheme mean.</param>
    public async Task<ClusterFacts> FindMembersAsync(IReadOnlyList<string> endpoints, bool hasTls, CancellationToken cancellationToken)
    {
        MemberFacts[] given = await Task.WhenAll(endpoints.Select(endpoint => ReadAsync(new MemberFacts { Endpoint = UrlOf(endpoint, hasTls) }, cancellationToken)));
        (MemberListResponse? listed, string? refusal) =
            await _calls.TryAsync(token => client.Cluster.ListAsync(isSerializable: true, token), cancellationToken);
        MemberFacts[] members = listed is null ? given : await Task.WhenAll(listed.Members.Select(member => FindAsync(member, given, cancellationToken)));
        return new ClusterFacts
        {
            AskedAt = clock.GetUtcNow(),
            Members = [.. LocalUrls.Explain(members), .. Unlisted(given, members)],
            Refusal = members.Any(static member => member.Answers) ? refusal : null,
        };
    }

    /// <summary>Adds the metrics of members that serve HTTP on a separate port, and makes that port their endpoint.</summary>
    public async Task<ClusterFacts> AddHttpAsync(
        ClusterFacts facts, IReadOnlyList<string> endpoints, bool hasTls, CancellationToken cancellationToken)
    {
        MemberFacts[] read = await Task.WhenAll(
            endpoints.Select(endpoint => reader.ReadAsync(new MemberFacts { Endpoint = UrlOf(endpoint, hasTls) }, cancellationToken)));
        IEnumerable<MemberFacts> members = facts.Members.Select(member =>
            member is { Id: not 0, Metrics.IsEmpty: true } && read.FirstOrDefault(one => one.Id == member.Id) is { } http
                ? MemberReader.With(member, http.Metrics) with { Endpoint = http.Endpoint, WhyUnseen = null }
                : member);
        return facts with { Members = [.. members, .. read.Where(static one => !one.Answers)] };
    }

    /// <summary>Asks all members of <see cref="FindMembersAsync"/> how they are.</summary>
    public async Task<ClusterFacts> AskAsync(IReadOnlyList<string> endpoints, bool hasTls, CancellationToken cancellationToken)
    {
        ClusterFacts facts = await FindMembersAsync(endpoints, hasTls, cancellationToken);
        // Counters cover a member's whole life, and only their growth from here on is about the present.
        facts = facts with { Members = [.. facts.Members.Select(static member => member with { Earlier = member.Metrics })] };
        if (facts.Leader is null)
        {
            // Calls for alarms and leases would wait for a leader.
            facts = facts with { Alarms = AlarmsIn(facts) };
        }
        else if (facts.Refusal is null)
        {
            (AlarmResponse? alarms, _) = await _calls.TryAsync(client.Maintenance.AlarmListAsync, cancellationToken);
            facts = facts with { Alarms = alarms is null ? AlarmsIn(facts) : [.. alarms.Alarms], OverdueLeases = await OverdueLeasesAsync(cancellationToken) };
        }
        if (SpaceCheck.IsAnyFilling(facts))
            facts = facts with { Usage = await MeasureAsync(facts, cancellationToken) };
        ClusterFacts first = facts;
        if (facts.Answering.Count() > 1)
            facts = await ReadAllAgainAsync(await new DataSurvey(client, limit).CompareAsync(facts, cancellationToken), cancellationToken);
        bool watchesDisk = facts.Answering.Any(DiskCheck.IsSuspect);
        bool mayDiffer = Revisions.MayDiffer(first, facts) || !V2Stores.AreEqual(first, facts);
        if (!watchesDisk && !mayDiffer && !Diagnosis.Of(facts, []).Findings.Any(static one => one.MayPass))
            return facts;
        await Task.Delay(watchesDisk ? s_diskWatch : s_secondLook, clock, cancellationToken);
        ClusterFacts last = await ReadAllAgainAsync(facts, cancellationToken);
        bool v2Differs = V2Stores.Differ(first, facts, last);
        return last with
        {
            RevisionsDiffer = Revisions.Differ(first, facts, last),
            V2StoresDiffer = v2Differs,
            LacksComparableV2Stores = !v2Differs && !V2Stores.AreEqual(first, facts, last),
        };
    }

    /// <summary>The alarms that members report in their metrics.</summary>
    public static IReadOnlyList<AlarmMember> AlarmsIn(ClusterFacts facts) =>
    [
        .. facts.Answering
            .SelectMany(static member => member.Metrics.All("etcd_debugging_server_alarms"))
            .Where(static sample => sample.Value > 0)
            .Select(static sample => (Id: sample.Label("server_id"), Kind: sample.Label("alarm_type")))
            .Distinct()
            .Select(static alarm => new AlarmMember
            {
                MemberID = ulong.TryParse(alarm.Id, System.Globalization.NumberStyles.AllowHexSpecifier, provider: null, out ulong id) ? id : 0,
                Alarm = alarm.Kind == "NOSPACE" ? AlarmType.Nospace : AlarmType.Corrupt,
            }),
    ];

    /// <summary>What the cluster knows of a member, before the member itself is asked.</summary>
    public static MemberFacts Known(Member member) => new()
    {
        Endpoint = member.ClientURLs.FirstOrDefault() ?? "",
        Name = member.Name,
        Id = member.ID,
        IsLearner = member.IsLearner,
        ClientUrls = member.ClientURLs,
        PeerUrls = member.PeerURLs,
        Machine = member.PeerURLs.Select(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed.Host : "").FirstOrDefault() ?? "",
    };

    /// <summary>Mistakes in the flags, members under another name, former members, and copies of members.</summary>
    internal static IEnumerable<MemberFacts> Unlisted(MemberFacts[] given, MemberFacts[] members) => given
        .Where(one => !members.Any(member => member.Endpoint == one.Endpoint || IsSameProcess(member, one)))
        .Select(one => one switch
        {
            { Answers: true, Id: 0 } => one,
            { Answers: true } when members.FirstOrDefault(member => member.Id == one.Id) is { } original =>
                one with { IsUnlisted = true, Problem = $"it is a second server with the member ID of {original.Endpoint}" },
            { Answers: true } => one with { IsUnlisted = true, Problem = $"it responds as member {one.Id:x}" },
            _ => one with { IsUnlisted = true },
        });

    /// <summary>The ID does not decide it: servers that were each restored or started with the default settings share one.</summary>
    private static bool IsSameProcess(MemberFacts one, MemberFacts other) =>
        one.Id != 0 && one.Id == other.Id && (one.StartTime == 0 || other.StartTime == 0 || one.StartTime == other.StartTime);

    /// <summary>The member at the endpoint that the user named, if it answered there: its own URLs may not be reachable from here.</summary>
    private async Task<MemberFacts> FindAsync(Member member, MemberFacts[] given, CancellationToken cancellationToken)
    {
        MemberFacts known = Known(member);
        if (given.FirstOrDefault(one => one.Answers && one.Id == member.ID) is { } asked)
        {
            return asked with
            {
                Name = known.Name,
                IsLearner = known.IsLearner,
                Machine = known.Machine,
                ClientUrls = known.ClientUrls,
                PeerUrls = known.PeerUrls,
            };
        }
        MemberFacts facts = known;
        foreach (string url in member.ClientURLs)
        {
            // Asking a hung member again would only double the wait.
            facts = given.FirstOrDefault(one => one.Endpoint == url) is { TimesOut: true, Metrics.IsEmpty: true, WhyUnseen: null } silent
                ? known with { Endpoint = url, Problem = silent.Problem }
                : await ReadAsync(known with { Endpoint = url }, cancellationToken);
            if (facts.Answers)
                break;
        }
        return facts;
    }

    private async Task<ClusterFacts> ReadAllAgainAsync(ClusterFacts facts, CancellationToken cancellationToken) => facts with
    {
        Members = await Task.WhenAll(
            facts.Members.Select(member => member.Answers ? ReadAgainAsync(member, cancellationToken) : Task.FromResult(member))),
    };

    private Task<MemberFacts> ReadAgainAsync(MemberFacts before, CancellationToken cancellationToken) =>
        ReadAsync(before with { Metrics = MetricSamples.None }, cancellationToken);

    private async Task<MemberFacts> ReadAsync(MemberFacts member, CancellationToken cancellationToken)
    {
        MemberFacts facts = await reader.ReadAsync(member, cancellationToken);
        if ((!facts.Metrics.IsEmpty && facts.Id != 0) || facts.Problem == MemberReader.Refused)
            return facts;
        // Its metrics may be elsewhere (--listen-metrics-urls), or it listens on a Unix socket.
        try
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            patience.CancelAfter(limit);
            StatusResponse status = await client.Maintenance.StatusAsync(member.Endpoint, patience.Token);
            return member.Id == 0 || status.Header.MemberId == member.Id ? With(facts, status)
                : facts with { Problem = facts.Problem ?? $"{MemberReader.AnotherMember}, with the ID {status.Header.MemberId:x}" };
        }
        catch (EtcdClientException refused) when (refused.Fault is null && (refused.Is(EtcdError.UserEmpty) || refused.Is(EtcdError.InvalidAuthToken) || refused.Is(EtcdError.PermissionDenied)))
        {
            return facts.IsAnother ? facts : facts with { Problem = null, WhyUnseen = facts.WhyUnseen ?? facts.Problem };
        }
        catch (Exception failure) when (failure is EtcdClientException or OperationCanceledException
            && facts.WhyUnseen == EtcdError.NotReady.Message && !cancellationToken.IsCancellationRequested)
        {
            return facts with { Problem = null }; // It runs, and has had no leader for the login.
        }
        catch (EtcdClientException unreachable)
        {
            return facts with { Problem = facts.Problem ?? unreachable.Cause };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return facts with { Problem = facts.Problem ?? _calls.TimeoutText };
        }
    }

    private static MemberFacts With(MemberFacts facts, StatusResponse status) => facts with
    {
        Problem = null,
        WhyUnseen = facts.WhyUnseen ?? facts.Problem,
        Id = status.Header.MemberId,
        IsLearner = status.IsLearner,
        Version = status.Version,
        Term = status.RaftTerm,
        LeaderId = status.Leader,
        CommittedIndex = status.RaftIndex,
        AppliedIndex = status.RaftAppliedIndex,
        DatabaseBytes = status.DbSize,
        DatabaseInUseBytes = status.DbSizeInUse,
        QuotaBytes = status.DbSizeQuota,
    };

    /// <summary>The keys that one user may read say nothing about who fills the database, so such a response does not count.</summary>
    private async Task<UsageResponse?> MeasureAsync(ClusterFacts facts, CancellationToken cancellationToken)
    {
        MemberFacts? freshest = facts.Answering.Where(static member => member is { IsOurs: true, IsLearner: false, IsUnlisted: false })
            .MaxBy(static member => member.Revision);
        if (freshest is null)
            return null;
        (UsageResponse? usage, _) = await _calls.TryAsync(
            token => client.Maintenance.UsageAsync(new UsageRequest { Serializable = true }, freshest.Endpoint, token), cancellationToken);
        return usage is { Partial: false } ? usage : null;
    }

    private async Task<IReadOnlyList<(long LeaseId, long Seconds)>> OverdueLeasesAsync(CancellationToken cancellationToken)
    {
        (LeaseLeasesResponse? leases, _) = await _calls.TryAsync(client.Lease.ListAsync, cancellationToken);
        var overdue = new List<(long, long)>();
        foreach (LeaseStatus lease in (leases?.Leases ?? []).Take(MostLeases))
        {
            (LeaseTimeToLiveResponse? left, _) =
                await _calls.TryAsync(token => client.Lease.TimeToLiveAsync(lease.ID, withKeys: false, token), cancellationToken);
            if (left is null)
                break; // Without a leader nobody knows.
            // The leader needs a moment to end a lease; −1 with no granted time means that it is gone.
            if (left is { TTL: < -2, GrantedTTL: > 0 })
                overdue.Add((lease.ID, -left.TTL));
        }
        return overdue;
    }

    private static string UrlOf(string endpoint, bool hasTls) =>
        endpoint.Contains("://", StringComparison.Ordinal) || endpoint.StartsWith("unix", StringComparison.Ordinal) ? endpoint : $"{(hasTls ? "https" : "http")}://{endpoint}";
}
