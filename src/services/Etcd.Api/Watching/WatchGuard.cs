using Etcd.Api.Pipeline;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Watch;

namespace Etcd.Api.Watching;

/// <summary>Makes sure that one call's watches show nothing that their user may not read, also after users, roles and rights changed.</summary>
/// <remarks>
/// <code>
/// reader: CheckAsync ─► Create, Cancel      writer: take a piece ─► IsCurrent? ─no─► RecheckAsync ─► Lets(piece)? ─► send
/// </code>
/// A change of rights is visible before any later write is published, so a writer that looks at <see cref="IsCurrent"/>
/// after it took a piece never sends an event from after the change to a user who lost the right by it.
/// <para>Compat: etcd checks once, when a watch is created.</para></remarks>
internal sealed class WatchGuard(IMember member, Callers callers, ServerCall call, WatchStream stream)
{
    private readonly Lock _lock = new();
    // By watch id. Watches that were created while authentication was off have none.
    private readonly Dictionary<long, WatchOwner> _owners = [];
    // Watches that have ended, and whose last response still waits in the queue, after their events.
    private readonly Dictionary<long, Ending> _endings = [];
    // Has every value of _owners, so that all watches of a user share one object.
    private readonly HashSet<WatchOwner> _distinctOwners = [];
    private volatile AuthView? _checkedAgainst = member.Auth.Current;

    /// <summary>Whether all watches were checked against what is now in force.</summary>
    public bool IsCurrent => ReferenceEquals(_checkedAgainst, member.Auth.Current);

    /// <summary>May the caller watch this range?</summary>
    /// <param name="rangeEnd">As the client gave it: an end of <c>\0</c> is a range of its own, not a single key (CVE-2026-73499).</param>
    public async ValueTask<WatchPermit> CheckAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd)
    {
        try
        {
            Identified caller = await WatchOwner.IdentifyAsync(member, callers, call);
            return new WatchPermit(caller.CheckRead(call, key.Span, rangeEnd.Span), caller.View, caller.Owner);
        }
        catch (EtcdException refusal)
        {
            return new WatchPermit(refusal.Error, member.Auth.Current, null);
        }
    }

    /// <summary>Starts a watch that was permitted.</summary>
    public void Create(in WatchCreate create, in WatchPermit permit)
    {
        lock (_lock)
        {
            long id = stream.Create(create);
            if (id < 0)
                return;
            if (permit.Owner is { } owner)
                SetOwner(id, owner);
            // Rights changed since the check, and the other watches may have been rechecked already.
            if (!ReferenceEquals(permit.CheckedAgainst, _checkedAgainst))
                _checkedAgainst = null;
        }
    }

    public void Cancel(long watchId)
    {
        lock (_lock)
            End(watchId, refusal: null);
    }

    /// <summary>Cancels the watches that are no longer permitted. Writer only.</summary>
    public async ValueTask RecheckAsync()
    {
        for (WatchPermit? late = null; !TryRecheck(late);)
            late = await ResolveLateAsync();
    }

    /// <summary>Whether a piece may be sent. Writer only.</summary>
    public bool Lets(in WatchPiece piece)
    {
        // A client learns the id of its watch from the first response, and waits for it.
        if (_endings.Count == 0 || piece.Created)
            return true;
        lock (_lock)
        {
            // Progress of the whole stream would make a client resume after events that were withheld.
            if (piece is { WatchId: WatchPiece.AllWatches, Canceled: false, EventCount: 0 })
                return !_endings.Values.Any(static each => each.IsMuted);
            if (!_endings.TryGetValue(piece.WatchId, out Ending? ending))
                return true;
            if (piece.IsLast && --ending.LastResponses == 0)
                _endings.Remove(piece.WatchId);
            return piece.IsLast || !ending.IsMuted;
        }
    }

    /// <summary>What a watch is refused or canceled with.</summary>
    // Compat: a whole Go error line.
    public static string ReasonOf(EtcdError refusal) => GrpcStatus.FromEtcdError(refusal).ToString();

    /// <param name="late">The owner of the watches that were created while authentication was off, or why they have none.</param>
    /// <returns>False if there are such watches, and their owner must first be found in the present state.</returns>
    private bool TryRecheck(WatchPermit? late)
    {
        lock (_lock)
        {
            // Taken under the lock, the view is at least as new as that of each watch's permit.
            AuthView view = member.Auth.Current;
            if (view.Enabled && stream.WatchCount > _owners.Count && !ReferenceEquals(late?.CheckedAgainst, view))
                return false;
            EtcdError? closed = PasswordPort.Check(call, view);
            bool isHarmless = closed is null && (!view.Enabled || AreOwnersUnchanged(view));
            _checkedAgainst = view;
            if (isHarmless)
                return true;
            _distinctOwners.Clear();
            // A watch that its client has canceled may have queued events from after the change, and has no range left to check.
            foreach (Ending ending in _endings.Values)
                ending.IsMuted = true;
            foreach (WatchedRange watch in stream.Ranges())
            {
                WatchOwner? owner = _owners.GetValueOrDefault(watch.WatchId) ?? late?.Owner;
                EtcdError? refusal = closed
                    ?? (owner is null ? late?.Refusal ?? EtcdError.UserEmpty : owner.Check(view, watch.Key.Span, watch.RangeEnd.Span));
                if (refusal is null)
                    SetOwner(watch.WatchId, owner!);
                else
                    End(watch.WatchId, refusal);
            }
            return true;
        }
    }

    /// <summary>Whether the changes since the last check concern only other users, so that no watch needs to be looked at.</summary>
    private bool AreOwnersUnchanged(AuthView view) => _checkedAgainst is { Enabled: true } earlier
        && _distinctOwners.All(owner => view.IsUnchanged(owner.UserName, earlier));

    private void SetOwner(long id, WatchOwner owner)
    {
        _distinctOwners.Add(owner);
        _distinctOwners.TryGetValue(owner, out WatchOwner? shared);
        _owners[id] = shared!;
    }

    /// <param name="refusal">Null if the client has asked for it.</param>
    private void End(long id, EtcdError? refusal)
    {
        _owners.Remove(id);
        // The entry comes first, because the writer may take the last response at once.
        if (!_endings.TryGetValue(id, out Ending? ending))
            _endings[id] = ending = new Ending();
        ending.IsMuted |= refusal is not null;
        if (stream.Cancel(id, refusal is null ? null : ReasonOf(refusal)))
            ending.LastResponses++;
        else if (ending.LastResponses == 0)
            _endings.Remove(id);
    }

    // Authentication was off when these watches were created, so their users are not known.
    private async ValueTask<WatchPermit> ResolveLateAsync()
    {
        try
        {
            Identified caller = await WatchOwner.IdentifyAsync(member, callers, call);
            return caller.IsOutdated ? new(EtcdError.AuthOldRevision, caller.View, null) : new(null, caller.View, caller.Owner);
        }
        catch (EtcdException refusal)
        {
            return new WatchPermit(refusal.Error, member.Auth.Current, null);
        }
    }

    private sealed class Ending
    {
        /// <summary>More than one if the client has used the id again.</summary>
        public int LastResponses { get; set; }

        /// <summary>Nothing but the first and the last response is sent.</summary>
        public bool IsMuted { get; set; }
    }
}

/// <summary>The answer to whether somebody may watch a range.</summary>
/// <param name="Refusal">Null if permitted.</param>
/// <param name="CheckedAgainst">The users and rights that the answer is of.</param>
/// <param name="Owner">Null if authentication is off, and without credentials.</param>
internal readonly record struct WatchPermit(EtcdError? Refusal, AuthView CheckedAgainst, WatchOwner? Owner);
