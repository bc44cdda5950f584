using System.Net;
using Etcd.Api;
using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Console;
using Etcd.Console.Live;
using Etcd.Encryption;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Health;
using Etcd.Hosting.Joining;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Security;
using Etcd.Hosting.Tracing;
using Etcd.Networking.Sockets;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting;

/// <summary>One etcd server in this process: a member and its listeners.</summary>
public sealed class EtcdServer : IRunningServer
{
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(5);

    private readonly Member _member;
    private readonly EtcdApi _api;
    private readonly WebConsole? _console;
    private readonly GrpcHost _host;
    private readonly PeerSide _peers;
    private readonly TransportPolicies _policies;
    private readonly CallTraces? _traces;
    private readonly HealthMonitor _health;
    private readonly Logger _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _leaderWatch;
    private readonly Task _expiryWatch;
    private readonly Task _limitsWatch;
    private Task _heapWatch = Task.CompletedTask;
    private Task _recordWatch = Task.CompletedTask;
    private Task _healthWatch = Task.CompletedTask;
    private IObjectStore? _archive;
    private ManagedCertificates? _certificates;
    private CheckpointCopier? _checkpoints;

    private EtcdServer(Member member, EtcdApi api, WebConsole? console, GrpcHost host, PeerSide peers, TransportPolicies policies, CallTraces? traces, CertificateExpiry expiry, LimitsFile? limits, Logger log)
    {
        (_member, _api, _console, _host, _peers, _policies, _traces, _log) = (member, api, console, host, peers, policies, traces, log.For("hosting"));
        _health = new HealthMonitor(member.Health, TimeProvider.System, log.For("health"));
        _leaderWatch = api.WatchLeaderAsync(host, _stopping.Token);
        _expiryWatch = expiry.RunAsync(_stopping.Token);
        _limitsWatch = limits?.FollowAsync(api.Limits, _stopping.Token) ?? Task.CompletedTask;
    }

    /// <summary>Where clients are really served, in the order of the listen URLs, each address once; port 0 has become a number.</summary>
    public IReadOnlyList<EndPoint> ClientEndPoints => [.. _host.EndPoints];

    /// <inheritdoc/>
    public long Pulse => _member.Ticks;

    /// <inheritdoc/>
    public string Status => _health.Status;

    /// <summary>Completes when the member stopped by itself: null, or what broke.</summary>
    public Task<Exception?> Stopped => _member.Stopped;

    /// <summary>Starts the member and its listeners, and waits until it is part of a cluster that has a leader. Until then it answers only
    /// what is asked of itself: metrics, health, status, the list of members.</summary>
    /// <exception cref="BootException">The server cannot start; says why and what to do.</exception>
    public static async Task<EtcdServer> StartAsync(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        StartReport.Write(options, log);
        Keyring keys = EncryptionSetup.OpenKeys(options, log);
        HeapLimit.Apply(options);
        if (options.MemoryLock)
            LockMemory();
        LimitsFile? limits = options.LimitsFile.Length > 0 ? new LimitsFile(options.LimitsFile, log.For("hosting")) : null;
        if (options.Member.Audit.Path.Length > 0 && options.AuditPolicyFile.Length > 0)
            options.Member.Audit.Policy = PolicyFile.Read(options.AuditPolicyFile);
        using ListenSockets sockets = ReservedListeners.Take(options);
        CertificateKeeper? keeper = KeeperSetup.Start(options, TimeProvider.System, log);
        TransportPolicies policies = TransportPolicies.Load(options, log, TimeProvider.System);
        CallTraces? traces = CallTraces.Start(options.Tracing, log);
        var registry = new MetricRegistry();
        var peers = new PeerSide(options, policies.Peer, sockets, registry, log);
        Member? member = null;
        EtcdServer? server = null;
        IObjectStore? archive = null;
        ManagedCertificates? certificates = null;
        try
        {
            (MemberOptions setup, IRegistry? found) = await DiscoverySetup.PrepareAsync(options, log, cancellationToken);
            using IRegistry? registryOfMembers = found;
            archive = options.ArchiveUrl.Length > 0 ? ObjectStores.Open(options.ArchiveUrl) : null;
            setup = setup with { Archive = setup.Archive with { Store = archive }, Keys = keys };
            member = await Member.StartAsync(
                RealFileSystem.Instance, setup, peers.Links, new MemberMetrics(registry), TimeProvider.System, log, cancellationToken);
            if (member.Audit is { PublicKey: var publicKey })
                log.For("server/audit").Info("writing the audit log", ("path", setup.Audit.Path), ("public-key", publicKey));
            certificates = keeper is null ? null : new ManagedCertificates(keeper, member, peers.PostOffer, TimeProvider.System, log);
            (policies.Client.Registry, peers.Managed) = (certificates, certificates);
            JoinSide? joins = keeper is null ? null : new JoinSide(options, member, log);
            await peers.ListenAsync(member, options.ListenPeerUrls, joins, cancellationToken);
            ProcessMetrics.Register(registry);
            FeatureGates.Measure(registry, options);
            MemberMetrics.Sample(registry, member);
            var expiry = new CertificateExpiry([policies.Client, policies.Peer], registry, log, TimeProvider.System)
            {
                IsManaged = certificates is not null,
            };
            EtcdApi api = NewApi(member, options, policies, expiry, certificates, joins, registry, log);
            certificates?.Measure(registry, api.Http.AdminMetrics);
            CallerMetrics.Register([policies.Client, policies.Peer], api.Http.AdminMetrics);
            CallerHealth.Declare([policies.Client, policies.Peer], member.Health);
            WebConsole? console = options.Console.IsEnabled ? NewConsole(member, api, registry, policies.Client) : null;
            api.Http.Add(console?.Routes ?? []);
            GrpcHost host = NewHost(api, member, options, sockets, policies.Client, traces, registry, log);
            server = new EtcdServer(member, api, console, host, peers, policies, traces, expiry, limits, log) { _archive = archive };
            server._certificates = certificates;
            if (archive is not null && member.Audit is { } audit)
                server._checkpoints = new CheckpointCopier(() => audit.LastCheckpoint, archive, log.For("server/audit")).Start();
            server._checkpoints?.Declare(member.Health);
            api.Health.Set(isServing: false);
            if (joins is { Record.IsFounding: true })
            {
                await WaitUntilReadyAsync(member, setup, cancellationToken);
                await joins.Record.FoundAsync(cancellationToken);
            }
            await host.StartAsync(cancellationToken);
            await WaitUntilReadyAsync(member, setup, cancellationToken);
            server._recordWatch = joins?.Record.FollowAsync(server._stopping.Token) ?? Task.CompletedTask;
            if (options.OwnsProcess)
                HeapLimit.Check(server._log);
            server._heapWatch = HeapLimit.FollowAsync(options, member.Memory, server._log, server._stopping.Token);
            var startFiles = new StartFiles(options, policies.Peer, member);
            startFiles.Declare();
            server._healthWatch =
                Task.WhenAll(startFiles.RunAsync(server._stopping.Token), server._health.RunAsync(server._stopping.Token));
            api.Health.Set(isServing: true);
            server._log.Info("ready to serve client requests");
            foreach (Uri url in options.ListenClientUrls)
            {
                string how = TransportPolicies.IsSecure(url) ? "serving client traffic securely" : "serving client traffic insecurely; this is strongly discouraged!";
                server._log.Info(how, ("traffic", "grpc+http"), ("address", ListenAddress.Print(url)));
            }
            return server;
        }
        catch
        {
            if (server is not null)
            {
                await server.DisposeAsync();
                throw;
            }
            await (certificates?.DisposeAsync() ?? default);
            if (member is not null)
                await member.DisposeAsync();
            archive?.Dispose();
            await peers.DisposeAsync();
            policies.Dispose();
            traces?.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _api.Health.Set(isServing: false); // Load balancers that ask go elsewhere from now on.
        await _stopping.CancelAsync();
        await Task.WhenAll(_leaderWatch, _expiryWatch, _limitsWatch, _heapWatch, _recordWatch, _healthWatch)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _member.ResignAsync(); // First, while clients are still served.
        await _api.EndHttpWatchesAsync();
        if (_console is not null)
            await _console.DisposeAsync();
        using var patience = new CancellationTokenSource(s_stopPatience);
        await _host.StopAsync(EtcdError.Stopped, patience.Token);
        await _host.DisposeAsync();
        _api.Dispose();
        await (_certificates?.DisposeAsync() ?? default);
        _peers.FlushRejections();
        await _member.DisposeAsync();
        await (_checkpoints?.DisposeAsync() ?? default);
        _archive?.Dispose();
        await _peers.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // As in WaitUntilReadyAsync.
        _policies.Dispose();
        _traces?.Dispose();
        _log.Info("closed etcd server");
    }

    private static void LockMemory()
    {
        if (ProcessMemory.TryLock() is { } reason)
            throw new BootException($"cannot lock the memory of the process: {reason}", "set LimitMEMLOCK=infinity in the unit file (ulimit -l unlimited), or start without --memory-mlock");
    }

    /// <summary>A member that breaks while it replays its log will never be ready.</summary>
    private static async Task WaitUntilReadyAsync(Member member, MemberOptions setup, CancellationToken cancellationToken)
    {
        await Task.WhenAny(member.Ready, member.Stopped).WaitAsync(cancellationToken);
        // A member that breaks first refuses its requests, also the one that would have made it ready, and then says what broke.
        if (member.Stopped.IsCompleted || member.Ready.IsFaulted)
        {
            Exception? cause = await member.Stopped.WaitAsync(cancellationToken);
            if (cause is not (null or Server.Repairing.DamageException))
                ProcessEnd.Begin(cause);
            if (cause is BootException explained)
                throw explained;
            throw cause is { } broke
                ? new BootException(broke.Message, Replacement.CureFor(setup, member.MemberId, member.Cluster.Current.Members, hasData: true), ProcessEnd.BrokenStatus, broke)
                : new BootException("the member has been permanently removed from the cluster", Replacement.CureForRemoved(setup, member.MemberId, member.Cluster.Current.Members), exitCode: 0);
        }
        // Not on the socket thread that has made it ready: a host may block the thread on which its start returns.
        await member.Ready.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private static EtcdApi NewApi(
        Member member, ServerOptions options, TransportPolicies policies, CertificateExpiry expiry, ManagedCertificates? certificates,
        JoinSide? joins, MetricRegistry registry, Logger log)
    {
        ApiOptions setup = options.Api with
        {
            Log = log.For("api"),
            Inviter = joins?.Inviter,
            IsV2Explicit = options.Explicit.Contains("enable-v2"),
            Forecast = certificates is null ? expiry.Warnings : certificates.PublicWarnings,
            Certificates = certificates?.Services,
            AddHostFacts = new HostFacts(options, policies).AddTo,
            CommandLine = CommandLine.WithoutSecrets(Environment.GetCommandLineArgs()),
        };
        return new EtcdApi(member, setup, registry, TimeProvider.System);
    }

    private static WebConsole NewConsole(Member member, EtcdApi api, MetricRegistry registry, TlsPolicy tls) =>
        new(member, api, new ClusterAsker(member, registry, tls.Settings.HasCertificate ? tls.ClientOptions : () => null, TimeProvider.System), TimeProvider.System);

    private static GrpcHost NewHost(
        EtcdApi api, Member member, ServerOptions options, ListenSockets sockets, TlsPolicy tls, CallTraces? traces,
        MetricRegistry registry, Logger log)
    {
        GrpcServerOptions grpc = options.Grpc with
        {
            Sockets = sockets,
            Memory = member.Memory,
            Recorder = api.Recorder,
            InvariantFailed = member.Stop,
        };
        if (traces is not null)
            api.Recorder.Add(traces);
        var metrics = new GrpcServerMetrics(registry, api.Methods, options.Metrics == "extensive");
        api.CountGatewayCallsIn(metrics);
        var host = new GrpcHost(api.Methods, api.Gate, metrics, grpc, log.For("grpc/server"));
        ClientListeners.AddTo(host, api, options, tls);
        return host;
    }
}
