using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.Server.Peers;

namespace Etcd.Server.Lifecycle;

/// <summary>The job of a member that has started by <c>--moved-from</c>. It puts the new peer URL into the member list, after which the old
/// machine would know that it is a copy. Until then it stops the member if the old machine responds.</summary>
internal sealed class PendingMove(MemberRun run, PeerQuestions peers, TimeProvider clock)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private bool IsListed =>
        run.Member.IsReady && run.Member.Cluster.Current.Find(run.Member.MemberId)?.PeerUrls.Contains(run.Options.MovedFrom) != true;

    public void Start(Logger log)
    {
        string update = ShellLine.Of($"etcdctl member update {run.Member.MemberId:x} --peer-urls={string.Join(',', run.Options.PeerUrls)}");
        log.Warn(
            "this member has moved, and changes its peer URL in the cluster once it reaches the leader",
            ("fix", $"if the leader has moved too, run against a member that serves: {update}"));
        run.Jobs.Start(run.Lifetime, "watch of the former peer URL", WatchOldUrlAsync);
        run.Jobs.Start(run.Lifetime, "change of the peer URL", UpdateAsync);
    }

    private async Task UpdateAsync(CancellationToken stopping)
    {
        for (; !IsListed; await Task.Delay(s_pause, clock, stopping))
        {
            if (run.Member.IsReady)
                await run.Member.ChangeMembershipAsync(new(MembershipAction.Update, run.Member.MemberId, run.Options.PeerUrls), stopping);
        }
    }

    private async Task WatchOldUrlAsync(CancellationToken stopping)
    {
        string old = run.Options.MovedFrom;
        // A listener for all addresses may be reachable at the old URL too.
        for (bool isOwn = await run.Ports.LeadsToPeerPortAsync(old); !isOwn && !IsListed; await Task.Delay(s_pause, clock, stopping))
        {
            PeerMembers? list = await peers.MembersAsync(run.Member.MemberId, [old], PeerQuestions.QuickLimit, stopping);
            if (list?.ClusterId == run.Member.ClusterId)
                run.Member.Stop(new BootException($"this member also runs at {old}", "keep only one of the two, and remove moved-from"));
        }
    }
}
