using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Boot;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Workers;

namespace Etcd.Server.Lifecycle;

/// <summary>Runs a member's lifecycle, in production and in the simulator. It goes through the phases of a start in order, and restarts the
/// member to repair damage or to rejoin the cluster (docs/internals/start.md).</summary>
/// <param name="newPorts">Makes the ports of each run.</param>
public sealed class MemberRunner(
    IDeployment deployment, Func<MemberRun, IPorts> newPorts, IFileSystem files, TimeProvider clock, Logger log)
{
    private readonly RestartPolicy _restarts = new(clock);
    private bool _hasServed;

    /// <inheritdoc cref="Jobs.BeforeAttempt"/>
    public Action<string>? BeforeJob { get; init; }

    /// <summary>Runs the member until it stops and needs no restart. All of its parts have stopped when this returns.</summary>
    public async Task<RunOutcome> RunAsync(CancellationToken stopping)
    {
        for (RunOutcome? rejoin = null; ;)
        {
            RunOutcome outcome = await RunOnceAsync(rejoin, stopping);
            NextRun next = _restarts.Decide(outcome, deployment.CanRejoinAfter(outcome));
            // The next start of the process will rejoin the cluster, so this counts as a normal stop.
            if (next == NextRun.Rejoin && stopping.IsCancellationRequested)
                return new RunOutcome(RunEnd.Stopped, new OperationCanceledException(stopping));
            if (next == NextRun.None || stopping.IsCancellationRequested)
            {
                await deployment.FinishAsync(outcome, stopping);
                return outcome;
            }
            if (next == NextRun.Repair)
                log.Warn("starting the member again");
            rejoin = next == NextRun.Rejoin ? outcome : null;
            ProcessEnd.Cancel(); // A failed member sets a deadline for the process to exit, which a restart must cancel.
        }
    }

    private static async Task<RunOutcome> WaitForStopAsync(MemberRun run)
    {
        Task<Exception?> stopped = run.Member.Stopped;
        await ((Task)run.Stopped).WaitAsync(run.Stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return !stopped.IsCompleted ? new RunOutcome(RunEnd.Stopped, Cause: null)
            : await stopped is { } cause ? run.OutcomeOf(cause)
            : new RunOutcome(RunEnd.Removed, Cause: null);
    }

    private async Task<RunOutcome> RunOnceAsync(RunOutcome? rejoin, CancellationToken stopping)
    {
        var run = new MemberRun(new Jobs(clock, log.For("server/jobs")) { BeforeAttempt = BeforeJob }, newPorts, stopping);
        try
        {
            await using (run.Lifetime)
            {
                await StartAsync(run, rejoin);
                return await WaitForStopAsync(run) with { HasServed = true };
            }
        }
        catch (Exception failure)
        {
            return run.OutcomeOf(failure);
        }
        finally
        {
            await ThreadRules.MoveToPool(); // The next start blocks its thread, and the caller may do so too.
        }
    }

    /// <summary>Runs the phases of a start. A stop undoes them in reverse order.</summary>
    private async Task StartAsync(MemberRun run, RunOutcome? rejoin)
    {
        MemberOptions options = await deployment.PrepareAsync(run, rejoin);
        // A restart for a repair must not remove the members that have joined since.
        run.Surroundings = await run.Ports.ReserveAsync(options with { ForceNewCluster = options.ForceNewCluster && !_hasServed });
        await StartMemberAsync(run);
        run.PendingMove?.Start(log.For("server/membership"));
        PortServices services = deployment.Attach(run);
        await run.Ports.OpenPeerPortAsync(services);
        await deployment.InitializeAsync(run);
        await run.Ports.OpenClientPortAsync();
        await run.WaitUntilReadyAsync();
        deployment.Serve(run);
        run.Ports.ReportServing();
        _hasServed = true;
    }

    /// <summary>Reads the data directory, has the deployment check its identity, and then connects the member to its cluster.</summary>
    private async Task StartMemberAsync(MemberRun run)
    {
        (MemberOptions options, PeerLinks peers, IMemberObserver observer) = run.Surroundings;
        Func<DataIdentity, Task> check = data => CheckIdentityAsync(run, data);
        Planted.Bug("PeerPortBeforeIdentity", ref check, data => Task.FromResult(deployment.CheckIdentityAsync(run, data)));
        options = options with { Jobs = run.Jobs, CheckIdentityAsync = check };
        run.Member = await Member.StartAsync(files, options, peers, observer, clock, log, run.Stopping);
        run.Lifetime.AwaitOnStop(run.Member.DisposeAsync);
    }

    private async Task CheckIdentityAsync(MemberRun run, DataIdentity data)
    {
        await deployment.CheckIdentityAsync(run, data);
        var marks = new ExclusionMarks(files, run.Options, log);
        if (!marks.IsRemoved || run.Options.ForceNewCluster)
            return;
        BootException removed = Replacement.OfRemoved(run.Options, data.MemberId, data.Members);
        string ifMistaken = data.IsRemoved ? ""
            : $"if a recovered or forced cluster has replaced this one by mistake, stop that cluster and delete {marks.RemovalPath}; ";
        throw run.End(RunEnd.Removed, new BootException(removed.Message, ifMistaken + removed.Fix, removed.ExitCode));
    }
}
