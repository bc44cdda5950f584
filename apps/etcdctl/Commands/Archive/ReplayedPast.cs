using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcd.Store.Mvcc.Changes;
using Etcdctl.Cli;
using Etcdutl.Archive;

namespace Etcdctl.Commands.Archive;

/// <summary>A moment that this command replays from an archive's URL, into a temporary file.</summary>
internal sealed class ReplayedPast(ScratchFolder scratch, ReplayedState state, PastRequest wanted, int timeline, string description) : IPast
{
    public long Revision => wanted.Revision;

    public string Description => description;

    public int? Timeline => timeline;

    /// <param name="wanted">Its revision is replaced by that of the moment.</param>
    /// <param name="askCluster">Returns the header of a linearizable read.</param>
    public static async Task<IPast> OpenAsync(
        Invocation invocation, OpenArchive archive, RecoveryTarget moment, PastRequest wanted, Func<Task<ResponseHeader>> askCluster)
    {
        Timeline[] timelines = [];
        await ArchiveLag.WaitAsync(archive.Progress, async isRepeated =>
        {
            if (isRepeated)
                await archive.ReadTimelinesAsync();
            ResponseHeader cluster = await askCluster();
            timelines = OwnTimelines(archive, cluster);
            Mark end = timelines[^1].Head.Mark;
            return (moment.Revision > end.Revision && moment.Revision <= cluster.Revision)
                || (moment.Time > end.Time && moment.Time <= TimeProvider.System.GetUtcNow());
        }, invocation.Interrupted);
        RecoveryPlan plan = await new RecoveryPlanner(archive.Store, timelines).PlanAsync(moment, invocation.Interrupted);
        if (wanted.OnlyChanged)
        {
            plan = plan.Making(wanted.Revision) ?? throw new ArchiveException(
                ArchiveError.Rejected, $"the archive does not have the keys as they were before revision {wanted.Revision}",
                "`etcdctl history` shows which changes it has");
        }
        var scratch = new ScratchFolder(invocation);
        try
        {
            ReplayedState state = await scratch.ExplainAsync(archive.ReplayAsync(plan, scratch.Database));
            long revision = state.Kv.CurrentRevision;
            return new ReplayedPast(
                scratch, state, new PastRequest(wanted) { Revision = revision }, plan.Timeline.Name.Number,
                archive.Describe(plan, revision));
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    public IAsyncEnumerable<IReadOnlyList<Event>> ReadAsync() => PastScan.Read(state.Kv, wanted).ToAsyncEnumerable();

    public long? GrantedSecondsOf(long lease) => state.GrantedSecondsOf(lease);

    public ValueTask DisposeAsync()
    {
        using (scratch)
            state.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <returns>The cluster's own timeline, and those before it.</returns>
    private static Timeline[] OwnTimelines(OpenArchive archive, ResponseHeader cluster)
    {
        const string Fix = "use the URL that `etcdctl archive status` shows. A restored cluster begins its timeline within a minute";
        Timeline own = archive.Timelines.LastOrDefault(each => each.Name.ClusterId == cluster.ClusterId) ?? throw new ArchiveException(
            ArchiveError.Rejected,
            $"{archive.Store.Url} is the archive of cluster {archive.Timelines[^1].Name.ClusterId:x}, "
            + $"and this is cluster {cluster.ClusterId:x}",
            Fix);
        // Equal peer URLs and tokens give equal ids.
        if (own.Head.Mark.Revision > cluster.Revision)
        {
            throw new ArchiveException(
                ArchiveError.Rejected,
                $"{archive.Store.Url} is the archive of another cluster with the same id: "
                + $"it has reached revision {own.Head.Mark.Revision}, and this one only {cluster.Revision}",
                "check --endpoints; if this cluster has lost its data, use `etcdutl restore`");
        }
        return [.. archive.Timelines.Where(each => each.Name.Number <= own.Name.Number)];
    }
}
