using System.Collections.Immutable;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Membership;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Archiving;

/// <summary>Knows whether the cluster is fenced, and which requests that stops (docs/adr/0072-forks-and-fences.md). Thread-safe.</summary>
/// <remarks>A fence and its lifting are each recorded as a role without permissions. Raft then carries them to every member and across
/// restarts, with or without the archive, in entries that Go's etcd can apply. Until a quorum has committed the role, a file carries the
/// fence across this member's restarts.</remarks>
internal sealed class FenceGate(ulong clusterId, ReadOnlyAuth auth, Proposer proposer, ExclusionMarks marks, TimeProvider clock, Logger log)
{
    private const string Fix =
        "point its clients at the restored cluster, save its data with `etcdctl snapshot save fenced.db --allow-stale`, "
        + "and stop its members. "
        + "If the fence is a mistake, stop the restored cluster, and run `etcdctl archive unfence` against this one";

    /// <summary>A start waits at most this long for the archive, which must not keep a cluster down.</summary>
    private static readonly TimeSpan s_firstLookLimit = TimeSpan.FromSeconds(5);

    private readonly FenceRoles _roles = new(clusterId);

    private volatile ImmutableList<string> _seen = [.. marks.FencesOf(clusterId)];
    private volatile string? _successor;
    private volatile Verdict? _verdict;
    private volatile bool _isLooking;
    private long _lookBegan;

    public bool IsClosed => InForce.Length > 0;

    /// <summary>The member has just started, and is still looking for a fence.</summary>
    public bool IsUndecided => _isLooking && clock.GetElapsedTime(_lookBegan) < s_firstLookLimit;

    /// <summary>This member has seen a fence that the cluster's state lacks.</summary>
    public bool HasUnrecorded => IsClosed && Unrecorded.Any();

    /// <summary>Null unless the cluster is fenced.</summary>
    public Problem? Problem => !IsClosed ? null : new(
        "a restore or recovery has fenced this cluster and replaced it" + (_successor is { } name ? $" with {name}" : ""),
        Fix);

    private IEnumerable<string> Unrecorded => InForce.Where(id => !auth.Current.Roles.ContainsKey(_roles.Fenced(id)));

    /// <summary>The ids of the fences that were not lifted. Every write asks, so they are computed only after a change.</summary>
    private string[] InForce
    {
        get
        {
            (AuthView view, ImmutableList<string> seen) = (auth.Current, _seen);
            return (_verdict is { } known && known.Auth == view && known.Seen == seen ? known : _verdict = Judge(view, seen)).InForce;
        }
    }

    /// <summary>Whether the fence stops a request. Logins, reads of users, alarms and the server's own upkeep of certificates go on,
    /// because the operator needs them to rescue data.</summary>
    public bool Rejects(RequestKind kind, Identity identity) => IsClosed && kind switch
    {
        RequestKind.Alarm or RequestKind.Authenticate or RequestKind.AuthStatus => false,
        RequestKind.AuthUserGet or RequestKind.AuthUserList or RequestKind.AuthRoleGet or RequestKind.AuthRoleList => false,
        >= RequestKind.AuthEnable => identity != Identity.Server,
        _ => true,
    };

    public IEnumerable<HealthProblem> FindProblems() => Problem is { } problem
        ? [new HealthProblem(Severity.Error, "is fenced and takes no writes") { Cause = problem.Message, Fix = problem.Fix }]
        : [];

    public void BeginFirstLook() => (_lookBegan, _isLooking) = (clock.GetTimestamp(), true);

    public void EndFirstLook() => _isLooking = false;

    /// <summary>Stops this member's writes at once, unless that fence was lifted. One thread.</summary>
    public void Close(Fence fence)
    {
        _successor = fence.Successor;
        if (_seen.Contains(fence.Id))
            return;
        _seen = _seen.Add(fence.Id);
        marks.NoteFence(clusterId, fence.Id);
        if (InForce.Contains(fence.Id))
            log.Warn("found a fence in the archive", ("timeline", fence.Timeline.Number), ("replaced-by", fence.Successor));
    }

    /// <summary>Stops the other members too, and makes that last.</summary>
    /// <exception cref="EtcdException">The cluster did not commit it.</exception>
    public async Task RecordAsync(CancellationToken cancellationToken)
    {
        foreach (string id in Unrecorded)
            await AddRoleAsync(_roles.Fenced(id), cancellationToken);
    }

    /// <inheritdoc cref="IMember.UnfenceAsync"/>
    public async Task<bool> LiftAsync(CancellationToken cancellationToken)
    {
        string[] ids = InForce;
        foreach (string id in ids)
        {
            await AddRoleAsync(_roles.Lifted(id), cancellationToken);
            log.Warn("an operator has lifted the fence", ("fence", id));
        }
        return ids.Length > 0;
    }

    private Verdict Judge(AuthView view, ImmutableList<string> seen)
    {
        IEnumerable<string> ids = _roles.RecordedIn(view.RolesStartingWith(_roles.Fenced(""))).Union(seen, StringComparer.Ordinal);
        return new Verdict(view, seen, [.. ids.Where(id => !view.Roles.ContainsKey(_roles.Lifted(id)))]);
    }

    private async Task AddRoleAsync(string name, CancellationToken cancellationToken)
    {
        byte[] request = new AuthRoleAddRequest { Name = name }.ToByteArray();
        ApplyResult result = await proposer.ProposeAsync(RequestKind.AuthRoleAdd, request, Identity.Server, cancellationToken);
        if (result.Error is { } error && !auth.Current.Roles.ContainsKey(name))
            throw new EtcdException(error);
    }

    private sealed record Verdict(AuthView Auth, ImmutableList<string> Seen, string[] InForce);
}
