using System.Globalization;
using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Archive;
using Etcd.Audit.Records;
using Etcd.Foundation;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Archiving;
using Etcd.Server;

namespace Etcd.Api.Archiving;

/// <summary>archivepb.Archive (docs/formats/api.md#archive).</summary>
internal sealed class ArchiveService(IMember member, Rights rights, ResponseHeaders headers, TimeProvider clock)
{
    private const string Service = "archivepb.Archive";

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "Status", StatusAsync)
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Status, From = Readiness.HasData, OnLearners = true,
        },
        new(Service, "Unfence", UnfenceAsync) { Right = rights.RootAfterCatchingUp, Cost = Costs.Small, Verb = Verbs.Unfence },
    ];

    private async ValueTask<GrpcStatus> UnfenceAsync(ServerCall call)
    {
        call.WriteMessage(new UnfenceResponse { WasFenced = await member.UnfenceAsync(call.CancellationToken), Header = headers.Create() });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> StatusAsync(ServerCall call)
    {
        if (call.Parse(ArchiveStatusRequest.Parser).Linearizable && member.Archive is not null)
            await member.ReadBarrierAsync(call.CancellationToken);
        var response = new ArchiveStatusResponse { Header = headers.Create(), Member = NameOf(member.MemberId) };
        if (member.Archive is { } status)
            Describe(status, response);
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private void Describe(ArchiveStatus status, ArchiveStatusResponse response)
    {
        (response.Url, response.Timeline, response.Bases) = (status.Url, status.Timeline, status.Bases);
        (response.WriterId, response.Writer) = (status.WriterId, NameOf(status.WriterId));
        response.LagMs = (long)status.Lag.TotalMilliseconds;
        response.LastBaseTime = status.LastBaseTime?.ToUnixTimeMilliseconds() ?? 0;
        response.RetentionMs = (long)status.Retention.TotalMilliseconds;
        response.ProofIntervalMs = (long)status.ProofInterval.TotalMilliseconds;
        response.Spans.AddRange(status.Spans.Select(static (span, i) => new ArchiveSpan
        {
            // Rounded up, so that it lies inside the span. One of a single mark must not end before it begins.
            FromTime = Math.Min(
                span.From.Time.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds(), span.To.Time.ToUnixTimeMilliseconds()),
            FromRevision = span.From.Revision,
            ToTime = span.To.Time.ToUnixTimeMilliseconds(),
            ToRevision = span.To.Revision,
            FollowsGap = span.FollowsGap && i > 0,
        }));
        response.LastProof = status.LastProof is not { } proof ? null : new ArchiveProof
        {
            Time = proof.Mark.Time.ToUnixTimeMilliseconds(),
            Revision = proof.Mark.Revision,
            Member = NameOf(proof.MemberId),
            TookMs = proof.TookMilliseconds,
            Failure = proof.Failure,
            LastPassedTime = proof.LastPassed?.ToUnixTimeMilliseconds() ?? 0,
        };
        response.BeginsWithGap = status.Spans is [{ FollowsGap: true }, ..];
        (response.KeepsSettings, response.KeepsCas) = (status.Setup != KeptSetup.None, status.Setup == KeptSetup.SettingsAndCas);
        (response.AppliedIndex, response.RestorableIndex) = (member.AppliedIndex, status.Spans is [.., var last] ? last.To.Index : 0);
        if (status.SetupIndex is { } setupIndex)
            response.SetupIndex = setupIndex;
        (response.Fenced, response.Forked) = (status.Fence is not null, status.Fork is not null);
        response.HasBaseWithPresentKeys = status.HasBaseWithPresentKeys;
        response.AheadRevision = status.Ahead?.Revision ?? 0;
        if (status.Fence is { } fence)
            response.Problems.Add(new ArchiveFault { Message = fence.Message, Fix = fence.Fix });
        // Without a leader a member cannot recognize its timeline, however complete that is.
        if (!member.HasLeader && ArchiveHealth.IsStarting(status))
        {
            response.Problems.Add(new ArchiveFault
            {
                Message = "there is no leader, so this member cannot tell what the archive has",
                Fix = ShellLine.Of($"`etcdctl doctor` shows which members are missing; "
                    + $"`etcdutl archive list {status.Url}` shows what can be restored"),
            });
            return;
        }
        response.Starting = ArchiveHealth.IsStarting(status);
        response.Problems.AddRange(ArchiveHealth.ProblemsOf(status, clock.GetUtcNow())
            .Select(static found => new ArchiveFault { Message = found.Message, Fix = found.Fix, SparesNewest = found.SparesNewest }));
    }

    private string NameOf(ulong id) =>
        member.Cluster.Current.Find(id) is { Name.Length: > 0 } known ? known.Name
        : id == 0 ? ""
        : id.ToString("x", CultureInfo.InvariantCulture);
}
