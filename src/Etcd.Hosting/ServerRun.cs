using System.Net;
using Etcd.Api;
using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Console;
using Etcd.Console.Live;
using Etcd.Encryption;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Health;
using Etcd.Hosting.Joining;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Pods;
using Etcd.Hosting.Security;
using Etcd.Hosting.Tracing;
using Etcd.Kubernetes.Running;
using Etcd.Networking.Sockets;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Server.Boot;
using Etcd.Server.Workers;
using Etcd.Settings;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Tls;

namespace Etcd.Hosting;

/// <summary>A member and its listeners, from one start to its stop.</summary>
internal sealed class ServerRun(Lifetime lifetime, Member member, GrpcHost host, HealthMonitor health) : IAsyncDisposable
{
    public Member Member => member;

    public IReadOnlyList<EndPoint> ClientEndPoints => [.. host.EndPoints];

    public string Status => health.Status;

    public (MetricRegistry Open, MetricRegistry ForRoot) Metrics { get; private init; }

    /// <summary>Returns when the member is ready.</summary>
    /// <param name="setup">Takes the place of <see cref="ServerOptions.Member"/>.</param>
    /// <param name="pod">Null without <c>--statefulset</c>.</param>
    /// <exception cref="BootException">The server cannot start; says why and what to do.</exception>
    public static async Task<ServerRun> StartAsync(
        ServerOptions options, MemberOptions setup, PodSide? pod, Logger log, CancellationToken cancellationToken)
    {
        var lifetime = new Lifetime();
        try
        {
            return await StartPartsAsync(lifetime, options, setup, pod, log, cancellationToken);
        }
        catch
        {
            await StopAsync(lifetime);
            throw;
        }
    }

    public async ValueTask DisposeAsync() => await StopAsync(lifetime);

    // Not on a socket thread, as in WaitUntilReadyAsync.
    private static async Task StopAsync(Lifetime lifetime) =>
        await lifetime.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    /// <summary>A stop undoes these steps from the last to the first.</summary>
    private static async Task<ServerRun> StartPartsAsync(
        Lifetime lifetime, ServerOptions options, MemberOptions setup, PodSide? pod, Logger log, CancellationToken cancellationToken)
    {
        // Settings, files and addresses: whatever is wrong with them shows before the data directory is touched.
        StartReport.Write(options, setup, log);
        ServiceVariables.Export(options.Variables);
        Keyring keys = EncryptionSetup.OpenKeys(options, log);
        setup = setup with { HeapBytes = HeapLimit.Apply(options), ClientToolFlags = options.ClientToolFlags };
        if (options.MemoryLock)
            LockMemory();
        LimitsFile? limits = options.LimitsFile.Length > 0 ? new LimitsFile(options.LimitsFile, log.For("hosting")) : null;
        if (setup.Audit.Path.Length > 0 && options.AuditPolicyFile.Length > 0)
            setup.Audit.Policy = PolicyFile.Read(options.AuditPolicyFile);
        using ListenSockets sockets = pod is null ? ReservedListeners.Take(options) : ReservedListeners.TakeForPeers(options);
        var jobs = new Jobs(TimeProvider.System, log.For("server"));
        CertificateKeeper? keeper = KeeperSetup.Start(lifetime, jobs, options, TimeProvider.System, log);
        TransportPolicies policies = lifetime.Own(LoadPolicies(options, keeper, log));
        CallTraces? traces = lifetime.Own(CallTraces.Start(options.Tracing, log));
        var registry = new MetricRegistry();

        // The member and its peer port.
        var peers = new PeerSide(options, policies.Peer, sockets, registry, log);
        lifetime.AwaitOnStop(peers.DisposeAsync);
        (setup, IRegistry? found) = await DiscoverySetup.PrepareAsync(options, setup, log, cancellationToken);
        using IRegistry? registryOfMembers = found;
        ObjectStores.SharesProcess = !options.OwnsProcess;
        IObjectStore? archive = lifetime.Own(options.ArchiveUrl.Length > 0 ? ObjectStores.Open(options.ArchiveUrl) : null);
        ArchiveOptions archiving = setup.Archive with
        {
            Store = archive,
            IdentifyFolder = static path => FileStatus.IdentityOf(path)?.Inode ?? 0,
            Setup = keeper is null ? null : new SetupSource(keeper, () => SharedSettings.Read(options)).Describe,
        };
        setup = setup with { Archive = archiving, Keys = keys, Jobs = jobs };
        Lifetime beyondMember = lifetime.Nest();
        Member member = await Member.StartAsync(
            RealFileSystem.Instance, setup, peers.Links, new MemberMetrics(registry), TimeProvider.System, log, cancellationToken);
        lifetime.AwaitOnStop(member.DisposeAsync);
        lifetime.OnStop(peers.FlushRejections);
        if (member.Audit is { PublicKey: var publicKey })
            log.For("server/audit").Info("writing the audit log", ("path", setup.Audit.Path), ("public-key", publicKey));
        CheckpointCopier.Attach(beyondMember, jobs, member, archive, log);
        ManagedCertificates? certificates = keeper is null ? null : ManagedCertificates.Attach(lifetime, jobs, keeper, member, peers, log);
        policies.Client.Registry = certificates;
        JoinSide? joins = keeper is null ? null : new JoinSide(options, member, keys, log);
        PodMember? ofPod = pod?.Attach(member, setup, certificates?.Member);
        await (ofPod?.CheckMembershipAsync(cancellationToken) ?? Task.CompletedTask);
        peers.Pods = ofPod?.Admission;
        await peers.ListenAsync(member, options.ListenPeerUrls, joins, cancellationToken);

        // The client port.
        ProcessMetrics.Register(registry);
        FeatureGates.Measure(registry, options);
        ComparedSettings.Measure(registry, options, member.Tokens.Kind);
        MemberMetrics.Sample(registry, member);
        var expiry = new CertificateExpiry([policies.Client, policies.Peer], registry, log, TimeProvider.System)
        {
            IsManaged = certificates is not null,
        };
        EtcdApi api = lifetime.Own(NewApi(member, options, policies, expiry, certificates, joins, registry, log));
        certificates?.Measure(registry, api.Http.AdminMetrics);
        CallerMetrics.Register([policies.Client, policies.Peer], api.Http.AdminMetrics);
        CallerHealth.Declare([policies.Client, policies.Peer], member.Health);
        WebConsole? console = options.Console.IsEnabled ? NewConsole(member, api, registry, policies.Client) : null;
        api.Http.Add(console?.Routes ?? []);
        GrpcHost host = NewHost(api, member, options, sockets, policies.Client, traces, registry, log);
        var clients = new ClientPort(host, api, console, member, setup.RequestTimeout);
        lifetime.AwaitOnStop(clients.CloseAsync);
        lifetime.AwaitOnStop(member.ResignAsync); // While clients are still served.
        jobs.Start(lifetime, "streams that need a leader", stopping => api.WatchLeaderAsync(host, stopping));
        jobs.Start(lifetime, "certificate expiry", expiry.RunAsync);
        if (limits is not null)
            jobs.Start(lifetime, "limits file", stopping => limits.FollowAsync(api.Limits, stopping));
        api.Health.Set(isServing: false);
        if (joins is { Record.IsFounding: true })
        {
            await WaitUntilReadyAsync(member, setup, cancellationToken);
            await joins.Record.FoundAsync(cancellationToken);
        }
        if (ofPod is not null)
        {
            pod!.GateReadiness(member, peers, api);
            ofPod.Start(lifetime, jobs, clients.DrainAsync);
            await ofPod.EnterAsync(() => WaitUntilReadyAsync(member, setup, cancellationToken), cancellationToken);
            await pod.Liveness.CloseAsync();
            ReservedListeners.AddForClients(sockets, options);
        }
        await clients.OpenAsync(cancellationToken);
        await WaitUntilReadyAsync(member, setup, cancellationToken);

        // What runs while it serves.
        if (options.Pod.AfterStartAsync is { } afterStartAsync)
            jobs.Start(lifetime, "after a pod's start", stopping => afterStartAsync(member, log.For("statefulset"), stopping));
        if (joins is not null)
        {
            joins.Record.Start(lifetime, jobs);
            UnfinishedChanges.Declare(options, member);
        }
        if (options.OwnsProcess)
            HeapLimit.Check(log.For("hosting"));
        jobs.Start(lifetime, "heap limit", stopping => HeapLimit.FollowAsync(options, member.Memory, log.For("hosting"), stopping));
        var startFiles = new StartFiles(options, policies.Peer, member);
        startFiles.Declare();
        jobs.Start(lifetime, "files of the next start", startFiles.RunAsync);
        var health = new HealthMonitor(member.Health, TimeProvider.System, log.For("health"));
        jobs.Start(lifetime, "health checks", health.RunAsync);
        api.Health.Set(isServing: true);
        lifetime.OnStop(api.Health.BeginStop); // Load balancers that ask go elsewhere.
        ReportReady(options, log.For("hosting"));
        return new ServerRun(lifetime, member, host, health) { Metrics = (registry, api.Http.AdminMetrics) };
    }

    private static TransportPolicies LoadPolicies(ServerOptions options, CertificateKeeper? keeper, Logger log)
    {
        try
        {
            return TransportPolicies.Load(options, log, TimeProvider.System);
        }
        catch (BootException unusable) when (keeper?.Failure is { } failure)
        {
            // The member makes these files itself, so the fix is for what has kept it from that.
            throw new BootException(unusable.Message, failure.ToString(), cause: unusable);
        }
    }

    private static void ReportReady(ServerOptions options, Logger log)
    {
        log.Info("ready to serve client requests");
        foreach (Uri url in options.ListenClientUrls)
        {
            string how = TransportPolicies.IsSecure(url)
                ? "serving client traffic securely"
                : "serving client traffic insecurely; this is strongly discouraged!";
            log.Info(how, ("traffic", "grpc+http"), ("address", ListenAddress.Print(url)));
        }
    }

    private static void LockMemory()
    {
        if (ProcessMemory.TryLock() is { } reason)
        {
            throw new BootException(
                $"cannot lock the memory of the process: {reason}",
                "set LimitMEMLOCK=infinity in the unit file (ulimit -l unlimited), or start without --memory-mlock");
        }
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
            if (cause is not null && DiskErrors.IsNoSpace(cause.GetBaseException()))
                throw new BootException(cause.Message, "make room on that disk, and start it again", ProcessEnd.BrokenStatus, cause);
            IReadOnlyList<StoredMember> members = member.Cluster.Current.Members;
            throw cause is null
                ? Replacement.OfRemoved(setup, member.MemberId, members)
                : new BootException(
                    cause.Message, Replacement.CureFor(setup, member.MemberId, members, hasData: true), ProcessEnd.BrokenStatus, cause);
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
            WhyCertificateEnded = policies.Client.WhyEnded,
            HttpUrls = [.. options.ListenClientHttpUrls.Select(static url => $"{url.Scheme}://{ListenAddress.Print(url)}")],
            AddHostFacts = new HostFacts(options, policies).AddTo,
            CommandLine = CommandLine.WithoutSecrets(Environment.GetCommandLineArgs()),
        };
        return new EtcdApi(member, setup, registry, TimeProvider.System);
    }

    private static WebConsole NewConsole(Member member, EtcdApi api, MetricRegistry registry, TlsPolicy tls) => new(
        member, api, new ClusterAsker(member, registry, tls.Settings.HasCertificate ? tls.ClientOptions : () => null, TimeProvider.System),
        TimeProvider.System);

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
