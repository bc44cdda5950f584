using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Pods;
using Etcd.Kubernetes;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;

namespace Etcd.App.Bitnami;

/// <summary>A pod under one of Bitnami's charts. Beyond what any pod does, it joins members that run Go's etcd, and keeps the way back
/// to Bitnami's image open.</summary>
internal sealed class BitnamiDeployment : IDeployment
{
    /// <summary>Chart 12 removes a member just before its pod is deleted. Restarted in between, the pod would join again.</summary>
    private static readonly TimeSpan s_pauseAfterRemoval = TimeSpan.FromMinutes(1);

    private readonly GoAdmission _admission;
    private readonly PodDeployment _pod;
    private readonly Logger _log;

    private BitnamiDeployment(ServerOptions options, BitnamiVariables variables, Logger log)
    {
        _log = log.For("statefulset");
        _admission = new GoAdmission(options, variables, _log);
        _pod = Deployments.OfPod(options, kubernetes: null, _admission, new Backups(options, variables), log);
    }

    public static IDeployment Choose(ServerOptions options, BitnamiVariables variables, Logger log) => options.Pod.IsOn
        ? new BitnamiDeployment(options, variables, log)
        : new ContainerDeployment(options.Member, options.Pod.RootPassword);

    public Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin) => _pod.PrepareAsync(run, rejoin);

    public Task CheckIdentityAsync(MemberRun run, DataIdentity data) => _pod.CheckIdentityAsync(run, data);

    public PortServices Attach(MemberRun run) => _pod.Attach(run);

    public Task InitializeAsync(MemberRun run) => _pod.InitializeAsync(run);

    public void Serve(MemberRun run)
    {
        MembershipFiles.Update(run.Options.DataDirectory, run.Member.MemberId, _log);
        run.Jobs.Start(run.Lifetime, "promotion by a Go leader", stopping => _admission.BecomeVoterAsync(run.Member, stopping));
    }

    public bool CanRejoinAfter(RunOutcome outcome) => _pod.CanRejoinAfter(outcome);

    public async Task FinishAsync(RunOutcome outcome, CancellationToken stopping)
    {
        if (outcome is { End: RunEnd.Removed, HasServed: true })
            await Task.Delay(s_pauseAfterRemoval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class Backups(ServerOptions options, BitnamiVariables variables) : BackupSources(options)
    {
        public override void CheckNoOtherBackup()
        {
            if (variables.IsOn("ETCD_DISASTER_RECOVERY"))
                new SnapshotFolder(variables).CheckSubfolders();
            if (BitnamiServer.HasClusterBegun(variables))
            {
                throw new BootException(
                    "no pod has data, and ETCD_INITIAL_CLUSTER_STATE says that there was a cluster",
                    "put the volumes back, or raise replicaCount so that the pods of left volumes run. To begin an empty cluster, or one "
                        + "from startFromSnapshot, upgrade once with initialClusterState=new, and delete the pods");
            }
        }
    }
}
