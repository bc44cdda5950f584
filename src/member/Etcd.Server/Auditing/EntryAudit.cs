using System.Text;
using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Boot;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.V2;

namespace Etcd.Server.Auditing;

/// <summary>Records changes as they are applied (docs/adr/0049-audit-lines-come-from-the-log.md). Apply thread.</summary>
/// <remarks>A member records the entries that it proposed, whether a client still waits or not. Every member records deletions, changes of
/// membership and what the server does itself, so that these have a line even if the member that proposed them is gone.</remarks>
internal sealed class EntryAudit : IDeletionListener
{
    private const long MostQueueBytes = 64 << 20;

    private readonly AuditLog _log;
    private readonly ulong _memberId;
    private readonly Subject _subject = new();
    private readonly UserNames _userNames = new();

    /// <summary>What the run before a crash may have acknowledged without a line; null after an orderly stop.</summary>
    private readonly OwnChanges? _beforeCrash;

    /// <summary>Entries up to this one are recorded or counted.</summary>
    private ulong _recorded;

    /// <summary>No request of this run has been applied yet, so entries may be those that an earlier run acknowledged.</summary>
    private bool _isReplaying = true;

    public EntryAudit(AuditLog log, BootedMember booted, MemberOptions options)
    {
        (_log, _memberId, _recorded) = (log, booted.MemberId, log.StartIndex);
        (booted.Rooms.Mvcc.Deletions, booted.Rooms.V2.Deletions) = (this, this);
        _subject.Begin(log.MaxSubjectBytes);
        ulong unknownAfter = OwnChanges.FindUnknown(options, booted.Storage.InitialState().HardState);
        if (log.FollowsCrash)
            _beforeCrash = OwnChanges.Find(_memberId, booted.Start.Index, EntriesAfter(_recorded, booted.Storage), unknownAfter);
        // Of entries before the log nothing is known. A repair has skipped a part of the log that it found.
        OwnChanges? repaired = booted.BeforeRepair;
        ulong unknown = Math.Max(repaired?.StartIndex ?? booted.Start.Index, _recorded) - _recorded;
        long own = log.FollowsCrash ? repaired?.CountBetween(_recorded, booted.Start.Index) ?? 0 : 0;
        Skip(booted.Start.Index, repaired is null ? GapCause.Snapshot : GapCause.Repair, (long)unknown + own);
    }

    /// <returns>Null without <c>--audit-log-path</c>.</returns>
    /// <exception cref="BootException">It cannot be opened.</exception>
    public static AuditLog? Attach(MemberParts parts, ApplyLoop applyLoop)
    {
        (BootedMember booted, MemberOptions options, MemoryAccountant memory) = (parts.Booted, parts.Options, parts.Memory);
        if (options.Audit.Path.Length == 0)
            return null;
        ulong committed = Math.Max(booted.Storage.InitialState().HardState.Commit, booted.Rooms.Backend.ConsistentIndex);
        var member = new AuditedMember(
            options.Name, booted.MemberId, booted.ClusterId, options.AuditDirectory, committed,
            Math.Min(MostQueueBytes, memory.FloorOf(MemoryUse.Backlog) / 2))
        {
            // As a restore leaves the log: a snapshot in term 1, and nothing after it.
            IsRestored = booted.Start is { Term: 1, Index: > 0 } && booted.Storage.LastIndex == booted.Start.Index
                && booted.Storage.InitialState().HardState.Term == 1,
            ListMembers = () => [.. booted.Rooms.Cluster.Current.Members.Select(static one => one.Id)],
            FindNameKey = () => options.Audit.SealsNames ? options.Keys.Current : null,
        };
        try
        {
            var audit = AuditLog.Open(parts.Files, options.Audit, member, options.Executor, parts.Clock, parts.Log.For("server/audit"));
            memory.Follow(MemoryUse.Backlog, () => audit.Bytes);
            applyLoop.Audit = new EntryAudit(audit, booted, options);
            // A start counts the entries between the last checkpoint and the snapshot as lost.
            parts.Snapshots.Captured += audit.RequestCheckpoint;
            parts.Snapshots.DelayWhile(_ => audit.OwesCheckpoint);
            audit.CheckpointWritten += parts.Apply.Wake;
            AuditHealth.Declare(parts.Health, audit);
            return audit;
        }
        catch (AuditException problem)
        {
            throw new BootException(problem.Message, problem.Fix, cause: problem);
        }
    }

    public void Deleted(ReadOnlySpan<byte> key) => _subject.AddDeleted(key);

    public void DeletedV2(string path)
    {
        if (EntryVerbs.IsUnder(path, V2Path.KeysRoot))
            _subject.AddDeleted(KeyOf(path));
    }

    /// <summary>Entries that a snapshot has replaced were never applied here, so none was acknowledged, unless before a crash.</summary>
    public void StateReplaced(ulong index) =>
        Skip(index, GapCause.Snapshot, _isReplaying ? _beforeCrash?.CountBetween(_recorded, index) ?? 0 : 0);

    /// <param name="waiting">The request of this run that gets the result; it has not been resumed yet.</param>
    /// <param name="inDatabase">It is replayed, and a v3 request has no result then.</param>
    public void Applied(in Entry entry, in AppliedEntry done, PendingRequest? waiting, bool inDatabase, long unixNanoseconds)
    {
        // A restore may have set the index back, so a request of this run counts whatever its index.
        if (entry.Index > _recorded || waiting is not null)
        {
            var happened = new AuditEvent
            {
                UtcTicks = DateTime.UnixEpoch.Ticks + (unixNanoseconds / TimeSpan.NanosecondsPerTick),
                Index = entry.Index,
            };
            if (!entry.Data.IsEmpty && MayNeedLine(done) && Describe(entry, done, inDatabase, ref happened) is { } requestId)
                Record(ref happened, waiting, IsOwn(requestId));
            _log.Advance(_recorded = entry.Index);
        }
        if (_isReplaying && waiting is not null)
        {
            _isReplaying = false;
            _log.MarkRecovered();
        }
        _subject.Begin(_log.MaxSubjectBytes);
    }

    private static Entry[] EntriesAfter(ulong index, MemoryStorage log) =>
        Math.Max(index + 1, log.FirstIndex) is var first && first <= log.LastIndex
        && log.Entries(first, log.LastIndex + 1, ulong.MaxValue, out ReadOnlyMemory<Entry> entries) is null
            ? entries.ToArray()
            : [];

    private static byte[] KeyOf(string path) =>
        path.Length > V2Path.KeysRoot.Length ? Encoding.UTF8.GetBytes(path, V2Path.KeysRoot.Length, path.Length - V2Path.KeysRoot.Length)
            : [(byte)'/'];

    private static void End(ref AuditEvent happened, EtcdError? error)
    {
        happened.End(error?.Code ?? StatusCode.Ok, error?.Message);
        happened.IsRejected = error is not null;
    }

    private bool IsOwn(ulong requestId) => RequestIdGenerator.IsOf(requestId, _memberId);

    /// <summary>Spares a follower the look into other members' puts.</summary>
    private bool MayNeedLine(in AppliedEntry done) =>
        done.Kind is not (RequestKind.Put or RequestKind.Txn) || IsOwn(done.RequestId) || _subject.Deleted > 0;

    private void Record(ref AuditEvent happened, PendingRequest? waiting, bool isOwn)
    {
        if (waiting?.Source is { } source)
            (happened.Requester, source.RecordedAs) = (source.Requester, happened.Verb.Name);
        else
            happened.Stage = happened.Result is null || (isOwn && _isReplaying && waiting is null) ? Stage.Replayed : Stage.Applied;
        _subject.EndDeleted();
        _log.Add(ref happened, _subject);
    }

    /// <returns>The id of its request; null if it needs no line here.</returns>
    private ulong? Describe(in Entry entry, in AppliedEntry done, bool inDatabase, ref AuditEvent happened)
    {
        if (entry.Type == EntryType.ConfChange)
        {
            ConfChange change = ConfChangeCodec.Read(entry.Data);
            happened.Verb = EntryVerbs.Of(change);
            happened.Result = StatusCode.Ok;
            RequestReader.AddId(Detail.Member, change.NodeId, _subject);
            return done.Result.Error is null ? change.Id : null;
        }
        ReadOnlySpan<byte> data = (done.HasOddFields ? UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor) : entry.Data).Span;
        var fields = RaftRequestFields.Parse(data);
        ReadOnlySpan<byte> request = data[fields.Body];
        return fields.Form == RaftRequestForm.V3
            ? DescribeV3(fields, request, done, inDatabase, ref happened)
            : DescribeV2(request, done, ref happened);
    }

    private ulong? DescribeV3(
        in RaftRequestFields fields, ReadOnlySpan<byte> request, in AppliedEntry done, bool inDatabase, ref AuditEvent happened)
    {
        var kind = (RequestKind)fields.Variant;
        bool isServer = fields.AuthRevision == Identity.Server.AuthRevision;
        if (EntryVerbs.Of(kind) is not { } verb || !(isServer || IsOwn(fields.Id) || _subject.Deleted > 0))
            return null;
        if (kind == RequestKind.Alarm && !RequestReader.ChangesAlarm(request))
            return null;
        happened.Verb = isServer && verb == Verbs.LeaseRevoke ? Verbs.LeaseExpire : verb;
        if (isServer)
            happened.Requester = new Requester { Via = "server" };
        else if (!fields.UserName.IsEmpty)
            happened.Requester = new Requester { User = _userNames.Decode(fields.UserName) };
        if (!inDatabase)
            End(ref happened, done.Result.Error);
        (happened.Revision, happened.Succeeded) = (done.Result.Revision, done.Result.Branches?[0]);
        RequestReader.Read(verb, request, done.Result.Branches, _subject);
        return fields.Id;
    }

    private ulong? DescribeV2(ReadOnlySpan<byte> encoded, in AppliedEntry done, ref AuditEvent happened)
    {
        if (_subject.Deleted == 0 && done.RequestId != 0 && !IsOwn(done.RequestId))
            return null;
        Request request = Request.Parser.ParseFrom(encoded);
        if (EntryVerbs.Of(request) is not { } verb || (_subject.Deleted == 0 && (verb == Verbs.V2Expire || !IsOwn(request.ID))))
            return null;
        V2Result result = done.Result.V2;
        (happened.Verb, happened.Revision) = (verb, (long)(result.Event?.EtcdIndex ?? 0));
        // Not the error's cause, which quotes the values of a failed comparison.
        if (result.Error is { } error)
            (happened.Result, happened.Error, happened.IsRejected) = (HttpResults.CodeOf(error.HttpStatus), error.Message, true);
        else if (done.RequestId != 0)
            happened.Result = StatusCode.Ok;
        if (verb == Verbs.V2Expire)
            happened.Requester = new Requester { Via = "server" };
        else if (verb == Verbs.V2Set || verb == Verbs.V2Delete)
            _subject.Add(verb == Verbs.V2Set ? KeyUse.Put : KeyUse.Delete, KeyOf(result.Event?.Node.Key ?? request.Path));
        else
            _subject.Add(Detail.Path, "/v2/auth" + request.Path[V2Path.AuthRoot.Length..]);
        return request.ID;
    }

    private void Skip(ulong index, GapCause cause, long lostAtMost)
    {
        if (index <= _recorded)
            return;
        _log.LoseAtMost(lostAtMost);
        _log.Skip(new Gap(cause, _recorded + 1, index));
        _log.Advance(_recorded = index);
    }
}
