using System.Net;
using System.Runtime.ExceptionServices;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Joining;
using Etcd.Hosting.Pods;
using Etcd.Server;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>One etcd server in this process: a member and its listeners. It starts them again by itself to repair damage.</summary>
public sealed class EtcdServer : IRunningServer
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServerOptions _options;
    private readonly Logger _log;
    private volatile ServerRun? _run;

    private EtcdServer(ServerOptions options, Logger log) => (_options, _log) = (options, log);

    /// <summary>Where clients are really served, in the order of the listen URLs, each address once; port 0 has become a number.</summary>
    public IReadOnlyList<EndPoint> ClientEndPoints => LastRun.ClientEndPoints;

    /// <inheritdoc/>
    /// <remarks>A repair may take longer than a watchdog's patience, so it counts as progress.</remarks>
    public long Pulse => IsRepairing ? Environment.TickCount64 : LastRun.Member.Ticks;

    /// <inheritdoc/>
    public string Status => !IsRepairing ? LastRun.Status
        : _log.LastWarning is { } warning ? $"repairing the member; its last warning: {warning}"
        : "repairing the member";

    /// <summary>Completes when the server has stopped for good: null, what broke, or why it could not start again.</summary>
    public Task<Exception?> Stopped { get; private set; } = Task.FromResult<Exception?>(null);

    internal (MetricRegistry Open, MetricRegistry ForRoot) Metrics => LastRun.Metrics;

    // There is one as soon as anybody has this server.
    private ServerRun LastRun => _run!;

    private bool IsRepairing => LastRun.Member.Stopped is { IsCompleted: true, Result: BootException } && !Stopped.IsCompleted;

    /// <summary>Starts the member and its listeners, and waits until it is part of a cluster that has a leader. Until then it answers only
    /// what is asked of itself: metrics, health, status, the list of members.</summary>
    /// <exception cref="BootException">The server cannot start; says why and what to do.</exception>
    public static async Task<EtcdServer> StartAsync(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        var server = new EtcdServer(options, log);
        using (cancellationToken.Register(server._stopping.Cancel))
        {
            server.Stopped = server.RunAsync();
            await await Task.WhenAny(server._ready.Task, server.Stopped);
        }
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Stopped;
        await LastRun.DisposeAsync(); // It has stopped. This throws what went wrong with that.
        _log.For("hosting").Info("closed etcd server");
    }

    /// <summary>Throws only what keeps the first start from getting ready.</summary>
    private async Task<Exception?> RunAsync()
    {
        try
        {
            await using PodSide? pod = _options.Pod.IsOn ? new PodSide(_options, _log) : null;
            var runner = new MemberRunner(pod?.NewStart() ?? JoinSide.StartOf(_options, _log), TimeProvider.System, _log);
            await runner.RunAsync(_options.Member, setup => ServeAsync(setup, pod), _stopping.Token);
            await Task.Delay(_options.Pod.PauseAfterRemoval, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }
        catch (Exception problem) when (_run is not null)
        {
            return problem is OperationCanceledException && _stopping.IsCancellationRequested ? null
                : problem == await LastRun.Member.Stopped ? problem
                : StartFailure.Explain(problem);
        }
    }

    private async Task ServeAsync(MemberOptions setup, PodSide? pod)
    {
        // A restart for a repair must not remove the members that have joined since.
        setup = setup with { ForceNewCluster = setup.ForceNewCluster && _run is null };
        try
        {
            await using ServerRun run = await ServerRun.StartAsync(_options, setup, pod, _log, _stopping.Token);
            _run = run;
            _ready.TrySetResult();
            await ((Task)run.Member.Stopped).WaitAsync(_stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (run.Member.Stopped is { IsCompleted: true, Result: { } broke })
                ExceptionDispatchInfo.Throw(broke);
        }
        finally
        {
            pod?.Liveness.Open(); // A repair or a new join may follow.
        }
    }
}
