using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Alarms;
using Etcd.Store.Auth;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.Sharing;
using Etcd.Store.V2;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Applies committed entries to the replicated state. The same entries produce the same state and the same responses on every
/// member.</summary>
/// <remarks>The apply loop calls it through <see cref="StoreRooms.Apply"/>, and publishes Mvcc after each batch.
/// <para>A v3 request is checked against its row in the <see cref="RequestTable"/> in this order: the CORRUPT alarm, the NOSPACE alarm, the
/// caller's permission. Then it is executed. An exceeded quota is reported only after the execution.</para></remarks>
public sealed class StateMachine
{
    private readonly MvccStore _mvcc;
    private readonly AuthStore _auth;
    private readonly Cluster _cluster;
    private readonly AlarmStore _alarms;
    private readonly StateMachineOptions _options;
    private readonly RequestTable _table;
    private readonly ClusterRequests _clusterRequests;
    private readonly V2Requests _v2Requests;
    private readonly UserNames _userNames = new();
    private bool _isDatabaseReady;

    public StateMachine(MvccStore mvcc, Lessor lessor, AuthStore auth, Cluster cluster, V2Store v2Store, AlarmStore alarms, StateMachineOptions options)
    {
        _mvcc = mvcc;
        _auth = auth;
        _cluster = cluster;
        _alarms = alarms;
        _options = options;
        _clusterRequests = new ClusterRequests(cluster, options.LocalMemberId);
        _v2Requests = new V2Requests(v2Store, _clusterRequests);
        var keySpace = new KeySpaceRequests(mvcc, lessor, alarms, cluster);
        _table = new RequestTable(mvcc, new ReadOnlyLeases(lessor), keySpace, new AuthRequests(auth, mvcc), _clusterRequests);
    }

    /// <summary>Applies one committed entry.</summary>
    /// <exception cref="InvariantException">The entry cannot be understood or contradicts the state: going on would make
    /// this member differ from the others.</exception>
    public AppliedEntry Apply(in Entry entry, in ApplyContext context)
    {
        if (!context.InDatabase && !_isDatabaseReady)
            PrepareDatabase();
        _mvcc.PublishIfLarge();
        try
        {
            return entry.Type switch
            {
                EntryType.ConfChange => ApplyConfChange(ConfChangeCodec.Read(entry.Data), entry.Index, context),
                EntryType.Normal when entry.Data.IsEmpty => default,
                EntryType.Normal => ApplyNormal(entry, context),
                _ => throw new InvariantException($"entry {entry.Index} is of type {entry.Type}, which no etcd proposes"),
            };
        }
        catch (WireFormatException e)
        {
            throw new InvariantException($"entry {entry.Index} cannot be understood: {e.Message}");
        }
    }

    /// <summary>Notes that a snapshot has replaced the database, so that the next new entry updates the database's layout.</summary>
    public void DatabaseReplaced()
    {
        _isDatabaseReady = false;
        _options.Holdings?.Load();
    }

    // Updates the layout of a database that an older etcd wrote. It runs in the transaction of the first entry that the database lacks.
    private void PrepareDatabase()
    {
        _isDatabaseReady = true;
        _cluster.RepairCopy();
        _auth.StoreInitialRevision();
    }

    private AppliedEntry ApplyConfChange(ConfChange change, ulong index, in ApplyContext context)
    {
        bool isConfirmed = _options.IsConfirmedAddition?.Invoke(index) ?? false;
        (MembershipError? rejection, ApplyEffects effects) = _clusterRequests.Apply(change, context.InDatabase, isConfirmed);
        ApplyResult result = rejection is { } reason ? ApplyResult.Refused(reason.ToEtcdError()) : ApplyResult.Done(0);
        return new AppliedEntry(change.Id, result) { Effects = effects, IsConfChange = true };
    }

    private AppliedEntry ApplyNormal(in Entry entry, in ApplyContext context)
    {
        RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
        if (fields.Form != RaftRequestForm.V3)
            return ApplyV2(ReadV2(entry, fields), entry.Data[fields.Body], context);
        RequestRule? rule = _table.Find(fields.Variant);
        if (context.InDatabase && rule is not { IsAboutCluster: true })
            return default;
        Invariant.Holds(
            rule is not null,
            $"entry {entry.Index} holds request variant {fields.Variant}, which this version does not know; a newer member proposed it");
        AuthView auth = _auth.Current;
        // The user name is decoded only when authentication is on.
        Identity identity = auth.Enabled ? new Identity(_userNames.Decode(fields.AppliedAs), fields.AuthRevision) : Identity.None;
        Author? author = auth.Enabled && rule.Cost is not null ? _options.Holdings?.AuthorOf(_userNames.Decode(fields.UserName)) : null;
        var request = new LoggedRequest(fields.Id, entry.Index, entry.Data[fields.Body], identity, context) { Author = author };
        int writes = _mvcc.DatabaseWrites;
        try
        {
            return ApplyV3(rule, request, auth) with { Kind = context.InDatabase ? null : rule.Kind };
        }
        catch (Exception e) when (e is WireFormatException or InvalidProtocolBufferException)
        {
            Invariant.Holds(!rule.IsAboutCluster, $"entry {entry.Index} cannot be understood: {rule.Kind}: {e.Message}");
            Invariant.Holds(_mvcc.DatabaseWrites == writes, $"entry {entry.Index} is half applied and cannot be read on: {e.Message}");
            if (UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor) is var known && known.Length < entry.Data.Length)
                return ApplyNormal(entry with { Data = known }, context) with { HasOddFields = true };
            // Every member rejects a malformed request in the same way, so a client cannot use one to stop the cluster.
            var rejection = new EtcdError(StatusCode.Internal, $"etcdserver: malformed request: {e.Message}");
            return request.Respond(ApplyResult.Refused(rejection));
        }
    }

    private static Request ReadV2(in Entry entry, in RaftRequestFields fields)
    {
        try
        {
            return Request.Parser.ParseFrom(entry.Data[fields.Body].Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new WireFormatException($"v2 request: {e.Message}");
        }
    }

    private AppliedEntry ApplyV2(Request request, ReadOnlyMemory<byte> encoded, in ApplyContext context)
    {
        V2Result result = _v2Requests.Apply(request, V2Requests.ValueOf(request, encoded), context, out ApplyEffects effects);
        return new AppliedEntry(request.ID, ApplyResult.Done(0) with { V2 = result }) { Effects = effects };
    }

    private AppliedEntry ApplyV3(RequestRule rule, in LoggedRequest request, AuthView auth)
    {
        ReadOnlySpan<byte> body = request.Body.Span;
        if ((CheckAlarms(rule, body) ?? (auth.Enabled ? rule.Right(auth, request.Identity, body) : null)) is { } rejection)
            return request.Respond(ApplyResult.Refused(rejection));
        // Computing a transaction's cost also parses it, so a malformed transaction fails before it changes anything.
        bool hadSpace = rule.Cost is null || HasSpaceFor(rule.Cost(body));
        KeySizes before = _mvcc.AppliedSizes;
        AppliedEntry applied = rule.Apply(request);
        request.Author?.Add(_mvcc.AppliedSizes - before);
        if (!hadSpace && applied.Result.Error is null)
            return OverQuota(applied);
        return ReferenceEquals(auth, _auth.Current) ? applied : applied with { Effects = applied.Effects | ApplyEffects.AuthChanged };
    }

    private EtcdError? CheckAlarms(RequestRule rule, ReadOnlySpan<byte> body)
    {
        if (_alarms.HasCorrupt && rule.WhenCorrupt == WhenCorrupt.Rejected)
            return EtcdError.Corrupt;
        return _alarms.HasNoSpace && rule.Cost?.Invoke(body) > 0 ? EtcdError.NoSpace : null;
    }

    private bool HasSpaceFor(long costBytes) => _options.Quota?.HasRoomFor(costBytes) ?? true;

    // Compat: a write over the quota is still applied, so that members with different quotas keep the same content. Only the response and
    // the alarm show the error. The result keeps its revision for the audit log.
    private AppliedEntry OverQuota(in AppliedEntry applied)
    {
        applied.Result.Large?.Dispose();
        var result = new ApplyResult(EtcdError.NoSpace, applied.Result.Revision, default) { Branches = applied.Result.Branches };
        return new AppliedEntry(applied.RequestId, result)
        {
            Effects = _alarms.HasNoSpace ? ApplyEffects.None : ApplyEffects.QuotaExceeded,
        };
    }
}
