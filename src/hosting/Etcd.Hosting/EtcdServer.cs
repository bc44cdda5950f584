using System.Net;
using System.Runtime.ExceptionServices;
using Etcd.Api;
using Etcd.Archive.Stores;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Pods;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;

namespace Etcd.Hosting;

/// <summary>One etcd server in this process: a member and its listeners. It starts them again by itself to repair damage.</summary>
internal sealed class EtcdServer : IRunningServer
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServerOptions _options;
    private readonly Logger _log;
    private volatile ServingMember? _run;

    private EtcdServer(ServerOptions options, Logger log) => (_options, _log) = (options, EncryptionSetup.HideNames(options, log));

    /// <summary>Where clients are really served, in the order of the listen URLs, each address once; port 0 has become a number.</summary>
    public IReadOnlyList<EndPoint> ClientEndPoints => LastRun.ClientEndPoints;

    /// <inheritdoc/>
    /// <remarks>A repair may take longer than a watchdog's patience, so it counts as progress.</remarks>
    public long Pulse => IsRepairing ? Environment.TickCount64 : LastRun.Member.Ticks;

    /// <inheritdoc/>
    public string Status => !IsRepairing ? LastRun.Health.Status
        : _log.LastWarning is { } warning ? $"repairing the member; its last warning: {warning}"
        : "repairing the member";

    /// <summary>Completes when the server has stopped for good: null, what broke, or why it could not start again.</summary>
    public Task<Exception?> Stopped { get; private set; } = Task.FromResult<Exception?>(null);

    internal (MetricRegistry Open, MetricRegistry ForRoot) Metrics => LastRun.Metrics;

    internal EtcdApi Api => LastRun.Api;

    // There is one as soon as anybody has this server.
    private ServingMember LastRun => _run!;

    private bool IsRepairing => LastRun.Member.Stopped is { IsCompleted: true, Result: BootException } && !Stopped.IsCompleted;

    /// <summary>Starts the member and its listeners, and waits until it is part of a cluster that has a leader. Until then it answers only
    /// what is asked of itself: metrics, health, status, the list of members.</summary>
    /// <remarks>The member runs in the thread pool, so a UI thread may wait for its start and its disposal.</remarks>
    /// <exception cref="BootException">The server cannot start; says why and what to do.</exception>
    public static Task<EtcdServer> StartAsync(ServerOptions options, Logger log, CancellationToken cancellationToken) =>
        Task.Run(() => StartAsAsync(deployment: null, options, log, cancellationToken), cancellationToken);

    /// <param name="deployment">Null to choose it by the settings.</param>
    /// <inheritdoc cref="StartAsync" path="/summary|/exception"/>
    internal static async Task<EtcdServer> StartAsAsync(
        IDeployment? deployment, ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        var server = new EtcdServer(options, log);
        using (cancellationToken.Register(server._stopping.Cancel))
        {
            server.Stopped = server.RunAsync(deployment);
            await await Task.WhenAny(server._ready.Task, server.Stopped);
        }
        if (!server._stopping.IsCancellationRequested)
            return server;
        // It has become ready and been told to stop at the same time.
        await server.DisposeAsync();
        throw new OperationCanceledException(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Stopped.ConfigureAwait(false);
        await LastRun.Lifetime.DisposeAsync().ConfigureAwait(false); // It has stopped. This throws what went wrong with that.
        _log.For("hosting").Info("closed etcd server");
    }

    /// <summary>Throws only what keeps the first start from getting ready.</summary>
    private async Task<Exception?> RunAsync(IDeployment? deployment)
    {
        RunOutcome outcome = await RunMemberAsync(deployment);
        if (_run is null)
            ExceptionDispatchInfo.Throw(outcome.Cause!);
        return outcome is { End: not RunEnd.Stopped, Cause: { } problem }
            ? problem == await LastRun.Member.Stopped ? problem : StartFailure.Explain(problem)
            : null;
    }

    private async Task<RunOutcome> RunMemberAsync(IDeployment? deployment)
    {
        MemberVariables.Load(_options);
        ObjectStores.SharesProcess = !_options.OwnsProcess;
        await using var server = new Lifetime();
        EncryptionSetup.AddSeal(_options, _log);
        deployment ??= Deployments.Choose(_options, server, _log);
        // An address that cannot be used shows before the deployment joins a cluster or writes certificates.
        if (deployment is not PlainDeployment)
            ReservedListeners.Take(_options).Dispose();
        LivenessListener? probes = _options.Pod.IsOn ? LivenessListener.Start(server, _options, _log.For("statefulset")) : null;
        var runner = new MemberRunner(
            deployment, run => new ServerPorts(run, _options, probes, OnServing, _log), RealFileSystem.Instance, TimeProvider.System, _log)
        {
            BeforeJob = _options.BeforeJob,
        };
        return await runner.RunAsync(_stopping.Token);
    }

    private void OnServing(ServingMember run)
    {
        _run = run;
        _ready.TrySetResult();
    }
}
