namespace Etcd.Doctor.Facts;

/// <summary>What one member said, or why it said nothing. Numbers that it did not tell are 0.</summary>
public sealed record MemberFacts
{
    private const string CertificateEnds = "etcd_tls_certificate_not_after_seconds", RenewalFailing = "etcd_pki_renewal_failing";

    /// <summary>The client URL at which it was asked; empty if it has none because it has never run.</summary>
    public required string Endpoint { get; init; }

    public string Name { get; init; } = "";

    /// <summary>0 if unknown.</summary>
    public ulong Id { get; init; }

    public bool IsLearner { get; init; }

    /// <summary>Whether it is connected to each peer, by the peer's id. It is empty if the member serves no metrics, and lacks a peer
    /// that was never connected.</summary>
    public ILookup<ulong, bool> Connections => Metrics.All("etcd_network_active_peers")
        .ToLookup(static peer => RaftFacts.Hex(peer.Label("Remote")), static peer => peer.Value > 0);

    public bool IsConnectedTo(ulong peerId) => Connections[peerId].Contains(true);

    /// <summary>Whether it says that its connection to that member has failed.</summary>
    public bool HasLost(ulong peerId) => Connections[peerId].Contains(false);

    /// <summary>It is a learner on purpose (<c>--standby-learners</c>).</summary>
    public bool IsStandby => Metrics.Sum("etcd_server_is_standby") > 0;

    public bool IsInContainer => Metrics.Sum("etcd_server_is_in_container") > 0;

    /// <summary>It is one of the user's endpoints, and the cluster's list does not have it.</summary>
    public bool IsUnlisted { get; init; }

    /// <summary>As the cluster lists them; empty if the list could not be read.</summary>
    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    /// <summary>The machine's name or address, from its peer URL.</summary>
    public string Machine { get; init; } = "";

    /// <summary>Why it does not answer; null if it does.</summary>
    public string? Problem { get; init; }

    /// <summary>It may well run, but its client URL does not lead to it from this machine.</summary>
    public bool IsOutOfReach { get; init; }

    /// <summary>Why its metrics could not be read although it answers; null if they could.</summary>
    public string? WhyUnseen { get; init; }

    public string Version { get; init; } = "";

    public ulong Term { get; init; }

    /// <summary>0 if it knows no leader.</summary>
    public ulong LeaderId { get; init; }

    public ulong CommittedIndex { get; init; }

    public ulong AppliedIndex { get; init; }

    public long DatabaseBytes { get; init; }

    public long DatabaseInUseBytes { get; init; }

    public long QuotaBytes { get; init; }

    /// <summary>Everything that its <c>/metrics</c> has; empty if it does not serve them at this address.</summary>
    public MetricSamples Metrics { get; init; } = MetricSamples.None;

    /// <summary>An older answer, if what matters is the time between the two; null: since the member started.</summary>
    public MetricSamples? Earlier { get; init; }

    /// <summary>The time that one sync of the log in a hundred needs at least, in seconds; null if there were none.</summary>
    public double? SlowestSyncs => Metrics.Quantile("etcd_disk_wal_fsync_duration_seconds", 0.99, Earlier);

    /// <summary>Share of the last minute in which tasks of its machine waited for a CPU.</summary>
    public double CpuPressure => Metrics.Sum("etcd_server_cpu_pressure_ratio");

    public bool IsShortOfCpu => CpuPressure >= 0.5;

    public long Revision => (long)Math.Clamp(Metrics.Sum("etcd_debugging_mvcc_current_revision"), 0, long.MaxValue / 2);

    public long CompactedRevision => (long)Math.Clamp(Metrics.Sum("etcd_debugging_mvcc_compact_revision"), 0, long.MaxValue / 2);

    public long KeyCount => (long)Math.Clamp(Metrics.Sum("etcd_debugging_mvcc_keys_total"), 0, long.MaxValue / 2);

    /// <summary>It has never had its cluster's data, or is still loading it.</summary>
    public bool HasNoData => Metrics.All("etcd_server_readiness") is [{ Value: 0 }];

    /// <summary>It has data of some moment, but does not serve all calls yet.</summary>
    public bool IsNotReady => Metrics.All("etcd_server_readiness") is [{ Value: 1 or 2 }];

    /// <summary>0 if its metrics do not say.</summary>
    public long AuthRevision => (long)Math.Clamp(Metrics.Sum("etcd_debugging_auth_revision"), 0, long.MaxValue / 2);

    /// <summary>Null if its metrics do not say.</summary>
    internal V2Facts? V2 => Metrics.All("etcd_server_v2_hash") is [var hash] ? new(Metrics.Sum("etcd_server_v2_index"), hash.Value) : null;

    /// <summary>Of its keys, at the same revision for all members; null if it was not asked or did not tell.</summary>
    public HashFacts? Hash { get; init; }

    /// <summary>Leases that other members have, and this one does not.</summary>
    public IReadOnlyList<long> MissingLeases { get; init; } = [];

    /// <summary>How far its clock is ahead of this machine's, to within two seconds; null if it did not tell the time.</summary>
    public TimeSpan? ClockAhead { get; init; }

    /// <summary>The certificate that it showed; null without TLS.</summary>
    public CertificateFacts? Certificate { get; init; }

    /// <summary>The certificates that it lists, or else the one that it showed.</summary>
    public IEnumerable<CertificateFacts> Certificates => Metrics.All(CertificateEnds)
        .Where(static sample => sample.Value is > 0 and < 253_402_300_800) // The year 10 000.
        .Select(static sample => new CertificateFacts($"{sample.Label("side")} {sample.Label("kind")}", sample.Label("subject"), DateTimeOffset.FromUnixTimeSeconds((long)sample.Value)))
        .Concat(Certificate is { } shown && Metrics.All(CertificateEnds).Count == 0 ? [shown] : [])
        .Distinct();

    /// <summary>When its process started, in seconds since 1970. Metrics without a member's ID are a proxy's, and do not count.</summary>
    internal double StartTime => Metrics.All("etcd_server_id").Count > 0 ? Metrics.Sum("process_start_time_seconds") : 0;

    /// <summary>It runs with <c>--ca-dir</c>.</summary>
    internal bool RenewsCertificates => Metrics.All(RenewalFailing).Count > 0;

    internal bool CannotRenew => Metrics.Sum(RenewalFailing) > 0;

    /// <summary>Whether it runs this etcd and not Go's.</summary>
    public bool IsOurs => Metrics.IsOfThisServer;

    /// <inheritdoc cref="Release.In"/>
    public Release? Release => Release.In(Metrics);

    /// <summary>It runs health checks of its own, as Go's etcd does not.</summary>
    public bool ReportsHealth => Metrics.All("etcd_health_check").Count > 0;

    /// <summary>What those have found.</summary>
    public IEnumerable<ReportedProblem> Problems => ReportedProblem.In(Metrics);

    public bool HasStarted => Endpoint.Length > 0;

    public bool Answers => HasStarted && Problem is null;

    /// <summary>The program runs there, and starting it would not help.</summary>
    internal bool FailsTls => Problem is { } problem
        && (problem.Contains("certificate", StringComparison.Ordinal) || problem.Contains("tls", StringComparison.OrdinalIgnoreCase));

    /// <summary>It neither responds nor refuses the connection.</summary>
    internal bool TimesOut => Problem?.StartsWith(Reading.MemberReader.TimedOut, StringComparison.Ordinal) == true;

    /// <summary>Its URL leads to another member: it was restored, or has lost its data and founded a cluster of its own.</summary>
    internal bool IsAnother => Problem?.StartsWith(Reading.MemberReader.AnotherMember, StringComparison.Ordinal) == true;

    /// <summary>How to call it in a sentence.</summary>
    public string Title => Name.Length > 0 ? Name : Endpoint.Length > 0 ? Endpoint : $"{Id:x}";
}

/// <summary>Hashes are comparable if their compacted revisions are equal.</summary>
public sealed record HashFacts(uint Value, long CompactRevision)
{
    /// <summary>The value is a number that stands for the hash, which this user may not see.</summary>
    public bool IsGroup { get; init; }
}

/// <summary>Both are 0 for a v2 store without keys or accounts.</summary>
internal sealed record V2Facts(double Index, double Hash);

/// <summary>A certificate in use.</summary>
/// <param name="Use">What it is for, such as <c>client own</c>: the side of the member and the kind of certificate.</param>
public sealed record CertificateFacts(string Use, string Subject, DateTimeOffset NotAfter)
{
    /// <summary>The member showed it, and it looks like one that <c>--auto-tls</c> has made.</summary>
    public bool IsGenerated { get; init; }

    /// <summary>Its host names and addresses; empty unless the member showed it.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];
}
