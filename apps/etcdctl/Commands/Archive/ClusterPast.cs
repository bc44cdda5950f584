using Etcd.Archive;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcdctl.Cli;
using Etcdctl.Commands.History;

namespace Etcdctl.Commands.Archive;

/// <summary>Gets the past from the cluster alone: from its store if that still has the revision, else from a member's archive.</summary>
internal sealed class ClusterPast(Invocation invocation, EtcdClient client, ProgressLine progress)
{
    private const string WithUrl = "on a machine that may read the archive, give its URL as the argument";

    private readonly LocalTime _time = new(invocation.Terminal);
    private readonly CancellationToken _interrupted = invocation.Interrupted;

    /// <param name="wanted">Its revision is replaced by that of the moment.</param>
    /// <param name="needsLeases">Only the archive knows the leases that have ended.</param>
    public async Task<IPast> OpenAsync(RecoveryTarget moment, PastRequest wanted, bool needsLeases)
    {
        (long revision, string when) = moment.Time is { } time ? await FindAsync(time, wanted) : (moment.Revision!.Value, "");
        wanted = new PastRequest(wanted) { Revision = revision };
        string description = $"revision {revision}{when}";
        IPast? stored = await IsStoredAsync(wanted) ? new StoredPast(client.Kv, wanted, description, _interrupted) : null;
        if (stored is not null && !needsLeases)
            return stored;
        var archived = new MemberPast(
            client.Maintenance, wanted, description, each => HistoryCommand.Show(progress, each, _time), _interrupted);
        try
        {
            await archived.OpenAsync();
            return archived;
        }
        catch (EtcdClientException failure) when (CauseOf(failure) is { } cause)
        {
            await archived.DisposeAsync();
            string what = wanted.OnlyChanged ? $"the state before revision {revision}" : $"revision {revision}";
            return stored ?? throw new ArchiveException(
                ArchiveError.Rejected, $"{what} is compacted, and {cause}",
                $"`etcdctl history` shows what is known; or, {WithUrl}", failure);
        }
    }

    /// <returns>Null if the failure is not about the archive.</returns>
    private static string? CauseOf(EtcdClientException failure) => failure.Code switch
    {
        StatusCode.Unimplemented => $"{failure.Endpoint} runs Go's etcd or an earlier release, which reads no archive",
        StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.Aborted => failure.Description.Replace("etcdserver: ", ""),
        _ => null,
    };

    private async Task<(long Revision, string When)> FindAsync(DateTimeOffset time, PastRequest wanted)
    {
        if (time > TimeProvider.System.GetUtcNow())
            throw Invocation.BadArguments($"--at is in the future: {_time.Print(time)}");
        var request = new MomentRequest { Key = wanted.Key, RangeEnd = wanted.RangeEnd, UnixMillis = time.ToUnixTimeMilliseconds() };
        MomentResponse found = new();
        try
        {
            await ArchiveLag.WaitAsync(
                progress, async _ => (found = await client.Maintenance.FindMomentAsync(request, _interrupted)).Revision == 0, _interrupted);
        }
        catch (EtcdClientException failure) when (CauseOf(failure) is { } cause)
        {
            throw new ArchiveException(ArchiveError.Rejected, cause, "use --rev; `etcdctl history` shows the revisions", failure);
        }
        return found.Revision > 0
            ? (found.Revision, $", {_time.Print(DateTimeOffset.FromUnixTimeMilliseconds(found.UnixMillis))}")
            : throw new ArchiveException(ArchiveError.Rejected, "the archive has not reached that time", "use --rev, or an earlier time");
    }

    private async Task<bool> IsStoredAsync(PastRequest wanted)
    {
        var request = new RangeRequest { Key = wanted.Key, CountOnly = true, Revision = wanted.Revision };
        try
        {
            // The second read is the one that a compaction rejects, and the first the one that may be in the future.
            await RateLimits.WaitOutAsync(() => client.Kv.RangeAsync(request, _interrupted), _interrupted);
            request.Revision -= wanted.OnlyChanged ? 1 : 0;
            await RateLimits.WaitOutAsync(() => client.Kv.RangeAsync(request, _interrupted), _interrupted);
            return true;
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted))
        {
            return false;
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.FutureRevision))
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"revision {wanted.Revision} is in the future", "`etcdctl history` shows the revisions", problem);
        }
    }
}
