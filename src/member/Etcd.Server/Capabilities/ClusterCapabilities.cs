using System.Collections.Concurrent;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Requests;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Capabilities;

/// <summary>A member that keeps a feature from being used.</summary>
/// <param name="Version">Of its program; null if it does not respond.</param>
internal sealed record Obstacle(StoredMember Member, string? Version);

/// <summary>Whether every member is ours, and which features they all have (docs/adr/0040-agreed-capabilities.md). Thread-safe.</summary>
/// <remarks>Each member asks the others itself and stores nothing. A response holds as long as the connection that was up when it was
/// asked for: a member that restarts as another program was away for a moment.</remarks>
/// <param name="own">The features of this member.</param>
internal sealed class ClusterCapabilities(
    ulong memberId, IReadOnlyList<Feature> own, Cluster cluster, Connections connections, PeerQuestions questions, TimeProvider clock,
    Logger log)
{
    /// <summary>The longest pause before a silent member is asked again.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    /// <summary>Between two calls of <see cref="RefreshAsync"/>.</summary>
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<ulong, Finding> _findings = new();
    private (bool AreAllOurs, string Features)? _reported;

    /// <summary>Raised at the start of each <see cref="RefreshAsync"/>, on a thread that may block.</summary>
    public event Action? Refreshing;

    /// <summary>Every member is connected and has said that it runs this program, in whatever build.</summary>
    public bool AreAllOurs => Others.All(member => CurrentProgram(member) is { Features: not null });

    /// <summary>Some member ran Go's etcd when it last responded.</summary>
    public bool HasGoMember => Others.Any(member => _findings.GetValueOrDefault(member.Id)?.Program is { Features: null });

    private IEnumerable<StoredMember> Others => cluster.Current.Members.Where(member => member.Id != memberId);

    /// <summary>Some member ran that release of Go's etcd, or a later one, when it last responded.</summary>
    public bool HasGoMemberFrom(ClusterVersion release) =>
        Others.Any(member => _findings.GetValueOrDefault(member.Id)?.Program is { Features: null } go && go.MinorVersion >= release);

    /// <summary>Some member had the feature when it last responded.</summary>
    public bool AnyHas(Feature feature) =>
        Others.Any(member => _findings.GetValueOrDefault(member.Id)?.Program is { } program && feature.IsSupportedBy(program));

    /// <summary>A member that has not responded since this one started, in a cluster of that version.</summary>
    public StoredMember? FindUnknownAt(ClusterVersion version) => cluster.Current.Version == version
        ? Others.FirstOrDefault(member => member.IsStarted && _findings.GetValueOrDefault(member.Id)?.Program is null)
        : null;

    /// <inheritdoc cref="IMember.MayHaveGoBefore"/>
    public bool MayHaveGoBefore(ClusterVersion release) =>
        cluster.Current.Version < release && Others.Any(member => member.IsStarted && IsOurs(member.Id) != true);

    /// <inheritdoc cref="IMember.DissentOn"/>
    public Dissent DissentOn(Dispute dispute)
    {
        ClusterView view = cluster.Current;
        if (view.Version is { } oldest && !dispute.MayConcernFrom(oldest.Minor))
            return Dissent.None;
        Dissent most = Dissent.None;
        for (int i = 0; i < view.Members.Count; i++)
        {
            if (view.Members[i].Id != memberId && DissentOf(view.Members[i], dispute) is var dissent && dissent > most)
                most = dissent;
        }
        return most;
    }

    /// <summary>To be called before each use of a feature. Asks only the members that are not known to have it.</summary>
    /// <returns>Null if every member has it.</returns>
    public ValueTask<Obstacle?> FindObstacleAsync(Feature feature, CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredMember> members = cluster.Current.Members;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i].Id != memberId && !IsKnownToHave(members[i], feature))
                return AskAndFindObstacleAsync(feature, cancellationToken);
        }
        return default;
    }

    /// <summary>For what goes to one member alone. Null until that member has responded on its present connection.</summary>
    public bool? Supports(ulong id, Feature feature) =>
        cluster.Current.Find(id) is { } member && CurrentProgram(member) is { } program ? feature.IsSupportedBy(program) : null;

    /// <summary>False for Go's etcd. Null until that member has responded on its present connection.</summary>
    public bool? IsOurs(ulong id) =>
        cluster.Current.Find(id) is { } member && CurrentProgram(member) is { } program ? program.Features is not null : null;

    /// <summary>Whether <see cref="AskAsync(ulong, CancellationToken)"/> may find out something.</summary>
    public bool IsWorthAsking(ulong id) => cluster.Current.Find(id) is { } member && IsWorthAsking(member);

    /// <summary>Asks one member before the next refresh.</summary>
    public Task AskAsync(ulong id, CancellationToken stopping) =>
        cluster.Current.Find(id) is { } member ? AskAsync(member, stopping) : Task.CompletedTask;

    /// <summary>Asks the members that joined or reconnected, and logs the result if it has changed.</summary>
    public async Task RefreshAsync(CancellationToken stopping)
    {
        Refreshing?.Invoke();
        foreach (ulong gone in _findings.Keys.Where(id => cluster.Current.Find(id) is null))
            _findings.TryRemove(gone, out _);
        await Task.WhenAll(Others
            .Where(member => CurrentProgram(member) is null && IsWorthAsking(member))
            .Select(member => AskAsync(member, stopping)));
        if (!Others.Any() || Others.Any(member => CurrentProgram(member) is null))
            return;
        IEnumerable<string> agreed = own.Where(feature => FindObstacle(feature) is null).Select(static feature => feature.Name);
        (bool AreAllOurs, string Features) found = (AreAllOurs, string.Join(',', agreed));
        if (found != _reported)
            log.Info("capabilities of all members", ("all-run-this-program", found.AreAllOurs), ("features", found.Features));
        _reported = found;
    }

    private Dissent DissentOf(StoredMember member, Dispute dispute) => _findings.GetValueOrDefault(member.Id)?.Program switch
    {
        null => member.IsStarted ? Dissent.Unknown : Dissent.None,
        { Features: null } go when !ClusterVersion.TryParse(go.Server, out ClusterVersion release)
            || dispute.Concerns(new Version(release.Major, release.Minor, release.Patch)) => Dissent.Known,
        _ => CurrentProgram(member) is null ? Dissent.Possible : Dissent.None,
    };

    private async ValueTask<Obstacle?> AskAndFindObstacleAsync(Feature feature, CancellationToken cancellationToken)
    {
        await Task.WhenAll(Others.Where(member => !IsKnownToHave(member, feature)).Select(member => AskAsync(member, cancellationToken)));
        return FindObstacle(feature);
    }

    // Reads the members again: one may have joined while the others were asked.
    private Obstacle? FindObstacle(Feature feature)
    {
        foreach (StoredMember member in Others)
        {
            PeerVersions? program = feature.FailsOpen ? _findings.GetValueOrDefault(member.Id)?.Program : CurrentProgram(member);
            if (!(program is null ? feature.FailsOpen : feature.IsSupportedBy(program)))
                return new Obstacle(member, program?.Server);
        }
        return null;
    }

    private bool IsKnownToHave(StoredMember member, Feature feature)
    {
        if (CurrentProgram(member) is { } program)
            return feature.IsSupportedBy(program);
        if (!feature.FailsOpen || !_findings.TryGetValue(member.Id, out Finding? last))
            return false;
        return !IsWorthAsking(member) && (last.Program is null || feature.IsSupportedBy(last.Program));
    }

    /// <remarks>The pauses double from the start of a connection: a member that has just started calls others before it listens.</remarks>
    private bool IsWorthAsking(StoredMember member)
    {
        TimeSpan age = _findings.TryGetValue(member.Id, out Finding? last) ? clock.GetElapsedTime(last.AskedAt) : Interval;
        return connections.IsConnected(member.Id, TimeSpan.Zero) && (age >= Interval || !connections.IsConnected(member.Id, 2 * age));
    }

    /// <returns>Null unless the member responded on the connection that is still up.</returns>
    private PeerVersions? CurrentProgram(StoredMember member) =>
        _findings.TryGetValue(member.Id, out Finding? last) && last.Responded
        && connections.IsConnected(member.Id, clock.GetElapsedTime(last.AskedAt)) ? last.Program : null;

    private async Task AskAsync(StoredMember member, CancellationToken cancellationToken)
    {
        long askedAt = clock.GetTimestamp();
        PeerVersions? program = await questions.VersionsAsync(member, cancellationToken);
        // Questions overlap; one that was asked earlier and ended later is the older news.
        _findings.AddOrUpdate(
            member.Id,
            new Finding(program, askedAt, Responded: program is not null),
            (_, last) => last.AskedAt > askedAt ? last : new Finding(program ?? last.Program, askedAt, Responded: program is not null));
    }

    /// <param name="Program">From the member's last response; null if there never was one.</param>
    /// <param name="Responded">To the question at <paramref name="AskedAt"/>.</param>
    private sealed record Finding(PeerVersions? Program, long AskedAt, bool Responded);
}
