using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Api.History;

/// <summary>historypb.History (docs/formats/api.md#history).</summary>
internal sealed class HistoryService(IMember member, Rights rights, Callers callers, ResponseHeaders headers, TimeProvider clock)
{
    private const int DefaultRevisions = 10, MostRevisions = 10_000;

    private static readonly long s_lastUnixMillis = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public IEnumerable<Rpc> Routes =>
    [
        Route("List", ListAsync, MethodKind.ServerStreaming),
        Route("Find", FindAsync, MethodKind.Unary),
        Route("Read", ReadAsync, MethodKind.ServerStreaming),
    ];

    private ArchiveHistory Archive => member.History ?? throw NoArchive();

    private static EtcdException NoArchive() =>
        Rejected(StatusCode.FailedPrecondition, "this member has no archive, because it lacks --archive-url");

    private static EtcdException Rejected(StatusCode code, string cause) => new(new EtcdError(code, $"etcdserver: {cause}"));

    private static DateTimeOffset TimeOf(long unixMillis) => unixMillis > 0 && unixMillis <= s_lastUnixMillis
        ? DateTimeOffset.FromUnixTimeMilliseconds(unixMillis)
        : throw Rejected(StatusCode.InvalidArgument, "a time must lie between the years 1970 and 9999");

    private Rpc Route(string name, Func<HistoryCall, Task> serve, MethodKind kind) =>
        new("historypb.History", name, call => ServeAsync(new HistoryCall(call, member, callers, clock), serve), kind)
        {
            Right = rights.Keys(RequestOpKind.Range),
            Cost = Costs.ReservedByHandler,
            Verb = Verbs.History,
            RatedAs = RequestOpKind.Range,
            NeedsLeader = true,
        };

    private static async ValueTask<GrpcStatus> ServeAsync(HistoryCall caller, Func<HistoryCall, Task> serve)
    {
        try
        {
            await caller.BeginAsync();
            await serve(caller);
            return GrpcStatus.Ok;
        }
        catch (ArchiveException failure)
        {
            throw Rejected(StatusCode.Aborted, caller.Explain(failure));
        }
    }

    private async Task ListAsync(HistoryCall caller)
    {
        HistoryRequest request = caller.Call.Parse(HistoryRequest.Parser);
        long revision = member.Kv.CurrentRevision;
        if (request.Limit > MostRevisions)
            throw Rejected(StatusCode.InvalidArgument, $"one call lists at most {MostRevisions} revisions; continue with max_revision");
        if (request.MaxRevision > revision)
            throw new EtcdException(EtcdError.FutureRevision);
        if (request.Replay && member.History is null)
            throw NoArchive();
        var query = new ChangeQuery(request.Key, request.RangeEnd)
        {
            Newest = request.MaxRevision > 0 ? request.MaxRevision : revision,
            Limit = request.Limit == 0 ? DefaultRevisions : (int)request.Limit,
            KeysOnly = request.KeysOnly,
            WithPrevious = request.PrevKv,
        };
        if (request.SinceMillis != 0 && (await FindMarksAsync(request.SinceMillis, caller)).Before is { } earlier)
            query = query with { Oldest = earlier.Revision + 1 };
        if (request.UntilMillis != 0 && await FindMarksAsync(request.UntilMillis, caller) is (var before, { } after))
        {
            // The changes before the first mark, and before one that follows an outage, may be from before that time too.
            Mark last = before is null || (!after.DatesItsEntries() && after.Since < TimeOf(request.UntilMillis)) ? after : before;
            query = query with { Newest = Math.Min(query.Newest, last.Revision) };
        }
        await caller.SendAsync(new HistoryResponse { Header = headers.Create(revision) });
        await new ChangeWalk(caller, member, query).RunAsync(replaysAll: request.Replay);
    }

    private Task<(Mark? Before, Mark? After)> FindMarksAsync(long unixMillis, HistoryCall caller) =>
        Archive.FindMarksAsync(TimeOf(unixMillis), caller.User, caller.Call.CancellationToken);

    private async Task FindAsync(HistoryCall caller)
    {
        DateTimeOffset time = TimeOf(caller.Call.Parse(MomentRequest.Parser).UnixMillis);
        RecoveryPlan? plan;
        try
        {
            plan = await Archive.PlanAsync(time, caller.User, caller.Call.CancellationToken);
        }
        catch (ArchiveException absence) when (absence.Error == ArchiveError.Rejected
            && !$"{absence.Message}{absence.Fix}".Contains(member.Archive!.Url, StringComparison.Ordinal))
        {
            // It names the nearest moments that the archive has.
            throw Rejected(StatusCode.OutOfRange, $"{absence.Message}; {absence.Fix}");
        }
        await caller.CheckRightAsync();
        caller.Call.WriteMessage(new MomentResponse
        {
            Header = headers.Create(),
            Revision = plan?.KnownRevision ?? 0,
            UnixMillis = plan?.Time.ToUnixTimeMilliseconds() ?? 0,
        });
    }

    private async Task ReadAsync(HistoryCall caller)
    {
        PastRequest request = caller.Call.Parse(PastRequest.Parser);
        if (request.Revision > member.Kv.CurrentRevision)
            throw new EtcdException(EtcdError.FutureRevision);
        if (request.Revision < 1)
            throw Rejected(StatusCode.InvalidArgument, "the revision must be 1 or more");
        await using HistoryReplay replay = Archive.NewReplay(caller.User, caller.Call.CancellationToken);
        ReplayedState past = await caller.WaitAsync(
            replay, replay.OpenAsync(request.Revision, request.OnlyChanged), static progress => new PastResponse { Progress = progress })
            ?? throw Rejected(
                StatusCode.OutOfRange,
                $"the archive does not have {(request.OnlyChanged ? "the change of " : "")}revision {request.Revision}");
        await caller.SendAsync(new PastResponse { Header = headers.Create() }, replay);
        await ScanThreads.Enter(caller.Call);
        foreach (IReadOnlyList<Event> page in PastScan.Read(past.Kv, request))
        {
            IEnumerable<long> leases = page.Select(change => (request.OnlyChanged ? change.PrevKv : change.Kv)?.Lease ?? 0).Distinct();
            var response = new PastResponse { Events = { page } };
            foreach (long lease in leases)
            {
                if (past.GrantedSecondsOf(lease) is { } seconds)
                    response.Leases.Add(new PastLease { Id = lease, GrantedSeconds = seconds });
            }
            await caller.SendAsync(response, replay);
            await ScanThreads.Enter(caller.Call);
        }
    }
}
