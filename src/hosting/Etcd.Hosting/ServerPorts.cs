using Etcd.Api;
using Etcd.Archive.Stores;
using Etcd.Console;
using Etcd.Console.Live;
using Etcd.Encryption;
using Etcd.Enrollment;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Diagnostics;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Health;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Pods;
using Etcd.Hosting.Restarting;
using Etcd.Hosting.Security;
using Etcd.Hosting.Tracing;
using Etcd.Kubernetes;
using Etcd.Kubernetes.Running;
using Etcd.Networking.Sockets;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Etcd.Tls;

namespace Etcd.Hosting;

/// <summary>The real ports of one run of a member: its sockets, TLS and API, and the jobs that look after them.</summary>
/// <param name="probes">Holds a pod's client addresses until the client port opens; null for other members.</param>
/// <param name="serving">Called when the member serves clients.</param>
internal sealed class ServerPorts(
    MemberRun run, ServerOptions options, LivenessListener? probes, Action<ServingMember> serving, Logger log) : IPorts
{
    private readonly MetricRegistry _registry = new();

    // Each is set by one phase, for the later ones.
    private Reserved _reserved = null!;
    private KeyRenewal _renewal = null!;
    private ClientPort _clients = null!;

    public async Task<MemberSurroundings> ReserveAsync(MemberOptions setup)
    {
        Lifetime lifetime = run.Lifetime;
        StartReport.Write(options, setup, log);
        Keyring keys = EncryptionSetup.OpenKeys(options, log);
        _renewal = new KeyRenewal(keys);
        run.Jobs.Start(lifetime, "renewal of Vault's token", _renewal.RunAsync);
        setup = setup with
        {
            Keys = keys,
            HeapBytes = HeapLimit.Apply(options),
            ReadCpuLimit = static () => CpuLimit.Read(),
            ClientToolFlags = options.ClientToolFlags,
        };
        if (options.MemoryLock)
            LockMemory();
        LimitsFile? limits = options.LimitsFile.Length > 0 ? new LimitsFile(options.LimitsFile, log.For("hosting")) : null;
        if (setup.Audit.Path.Length > 0 && options.AuditPolicyFile.Length > 0)
            setup.Audit.Policy = PolicyFile.Read(options.AuditPolicyFile);
        lifetime.OnStop(() => probes?.Open()); // A repair or a new join may follow.
        ListenSockets sockets = lifetime.Own(probes is null ? ReservedListeners.Take(options) : ReservedListeners.TakeForPeers(options));
        TransportPolicies policies = lifetime.Own(LoadPolicies(options, setup, log));
        CallTraces? traces = lifetime.Own(CallTraces.Start(options.Tracing, log));
        var peers = new PeerSide(options, policies.Peer, sockets, _registry, log);
        lifetime.AwaitOnStop(peers.DisposeAsync);
        (setup, IRegistry? discovery) = await DiscoverySetup.PrepareAsync(options, setup, log, run.Stopping);
        Lifetime untilStarted = lifetime.Nest();
        untilStarted.Own(discovery);
        ArchiveOptions archive = setup.Archive with
        {
            Store = lifetime.Own(options.ArchiveUrl.Length > 0 ? ObjectStores.Open(options.ArchiveUrl) : null),
            IdentifyFolder = static path => FileStatus.IdentityOf(path)?.Inode ?? 0,
        };
        _reserved = new Reserved(sockets, policies, peers, traces, limits, untilStarted, BeyondMember: lifetime.Nest());
        return new MemberSurroundings(setup with { Archive = archive }, peers.Links, new MemberMetrics(_registry));
    }

    public Task<bool> LeadsToPeerPortAsync(string url) => ListenAddress.LeadsToAsync(url, options.ListenPeerUrls, run.Stopping);

    public async Task OpenPeerPortAsync(PortServices services)
    {
        await _reserved.UntilStarted.DisposeAsync();
        PeerSide peers = _reserved.Peers;
        run.Lifetime.OnStop(peers.FlushRejections);
        if (run.Member.Audit is { PublicKey: var publicKey })
            log.For("server/audit").Info("writing the audit log", ("path", run.Options.Audit.Path), ("public-key", publicKey));
        CheckpointCopier.Attach(_reserved.BeyondMember, run.Jobs, run.Member, run.Options.Archive.Store, log);
        ManagedServices? managed = PodServices.ManagedPartOf(services);
        ManagedCertificates? certificates = managed is null ? null : new ManagedCertificates(managed.Member);
        await peers.ListenAsync(run, certificates, managed?.Admission, (services as PodServices)?.Admission);
        _clients = NewClientPort(certificates, managed?.Inviter);
        _clients.CloseWith(run.Lifetime);
        run.Lifetime.AwaitOnStop(run.Member.ResignAsync); // While clients are still served.
    }

    public async Task OpenClientPortAsync()
    {
        EtcdApi api = _clients.Api;
        run.Jobs.Start(run.Lifetime, "streams that need a leader", stopping => api.WatchLeaderAsync(_clients.Host, stopping));
        if (_reserved.Limits is { } limits)
            run.Jobs.Start(run.Lifetime, "limits file", stopping => limits.FollowAsync(api, stopping));
        api.Health.Set(isServing: false);
        if (probes is not null)
            await TakeOverProbesAsync(probes, api);
        await _clients.OpenAsync(run.Stopping);
    }

    public void ReportServing()
    {
        (Member member, Lifetime lifetime, EtcdApi api) = (run.Member, run.Lifetime, _clients.Api);
        if (options.CaDir.Length > 0)
            UnfinishedChanges.Declare(options, member);
        if (options.OwnsProcess)
            HeapLimit.Check(log.For("hosting"));
        run.Jobs.Start(lifetime, "heap limit", stopping => HeapLimit.FollowAsync(options, member.Memory, log.For("hosting"), stopping));
        var nextStart = new NextStartMonitor(new PresentStart(options, _reserved.Policies.Peer, member));
        nextStart.Declare();
        run.Jobs.Start(lifetime, "files of the next start", nextStart.RunAsync);
        var health = new HealthMonitor(member.Health, TimeProvider.System, log.For("health"));
        run.Jobs.Start(lifetime, "health checks", health.RunAsync);
        api.Health.Set(isServing: true);
        lifetime.OnStop(api.Health.BeginStop); // Load balancers that ask go elsewhere.
        ReportReady(options, log.For("hosting"));
        serving(new ServingMember(member, lifetime, [.. _clients.Host.EndPoints], health, api, (_registry, api.Http.AdminMetrics)));
    }

    public Task DrainClientsAsync() => _clients.DrainAsync();

    public Task<AuthorityReport?> OfferAuthorityAsync(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken) =>
        _reserved.Peers.PostOffer(peerUrl, offer, cancellationToken);

    /// <summary>Makes the client port respond to the kubelet's probes, with a <see cref="RolloutGate"/> in <c>/readyz</c>.</summary>
    private async Task TakeOverProbesAsync(LivenessListener listener, EtcdApi api)
    {
        var gate = new RolloutGate(run.Member, run.Options.PeerUrls[0], _reserved.Peers.IsConnectedBothWays, TimeProvider.System);
        api.Http.AddReadinessCheck("peers", gate.WhyUnready);
        run.Member.Health.Add("statefulset-peers", HealthRisk.Service, gate.CheckHealth);
        await listener.CloseAsync();
        ReservedListeners.AddForClients(_reserved.Sockets, options);
    }

    /// <summary>Assembles the API, its metrics and the console behind a port that is still closed.</summary>
    private ClientPort NewClientPort(ManagedCertificates? certificates, Inviter? inviter)
    {
        (Member member, TransportPolicies policies) = (run.Member, _reserved.Policies);
        TlsPolicy[] both = [policies.Client, policies.Peer];
        policies.Client.Registry = certificates;
        ProcessMetrics.Register(_registry);
        FeatureGates.Measure(_registry, options);
        ComparedSettings.Measure(_registry, options, member.Tokens.Kind, _reserved.Limits);
        MemberMetrics.Sample(_registry, member);
        var expiry = new CertificateExpiry(both, _registry, TimeProvider.System) { IsManaged = certificates is not null };
        run.Jobs.Start(run.Lifetime, "certificate expiry", expiry.RunAsync);
        DeclareExpiries(() => certificates is null ? CertificateExpiry.List(both) : Expiries.OfCas(certificates.Authority));
        EtcdApi api = run.Lifetime.Own(NewApi(member, options, policies, expiry, certificates, inviter, _registry, log));
        certificates?.Measure(_registry, api.Http.AdminMetrics);
        CallerMetrics.Register(both, api.Http.AdminMetrics);
        CallerHealth.Declare(both, member.Health, member.Advice.Deployment.Render(MachineAction.PrintRecentLog).Command);
        WebConsole? console = options.Console.IsEnabled ? NewConsole(member, api, _registry, policies.Client) : null;
        api.Http.Add(console?.Routes ?? []);
        PasswordListeners? passwords = options.Pod.PasswordUrls.Count > 0 ? new(member, api) : null;
        ICallGate gate = passwords ?? api.Gate;
        GrpcHost host = NewHost(api, gate, member, options, _reserved.Sockets, policies.Client, _reserved.Traces, _registry, log);
        passwords?.AddTo(host, options, run.Lifetime, log);
        return new ClientPort(host, api, console, member, run.Options.RequestTimeout);
    }

    private void DeclareExpiries(Func<IEnumerable<Expiry>> ofCertificates)
    {
        Expiry[] ofArchive = [.. ObjectStores.ListExpiries(options.ArchiveUrl)];
        var expiries = new Expiries(
            () => [.. _renewal.Expiries, .. ofArchive, .. ofCertificates()], TimeProvider.System, log.For("expiry"));
        expiries.Declare(_registry, run.Member.Health, _renewal.RefreshAsync);
        run.Jobs.Start(run.Lifetime, "warnings of what expires", expiries.RunAsync);
    }

    private static TransportPolicies LoadPolicies(ServerOptions options, MemberOptions setup, Logger log)
    {
        try
        {
            return TransportPolicies.Load(options, log, TimeProvider.System);
        }
        catch (BootException unusable) when (setup.FindCertificateFailure() is { } failure)
        {
            // The member makes these files itself, so the fix is for what has kept it from that.
            throw new BootException(unusable.Message, failure, cause: unusable);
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

    private static EtcdApi NewApi(
        Member member, ServerOptions options, TransportPolicies policies, CertificateExpiry expiry, ManagedCertificates? certificates,
        Inviter? inviter, MetricRegistry registry, Logger log)
    {
        ApiOptions setup = options.Api with
        {
            Log = log.For("api"),
            Inviter = inviter,
            OwnHostNames = options.OwnHostNames,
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

    private WebConsole NewConsole(Member member, EtcdApi api, MetricRegistry registry, TlsPolicy tls) => new(
        member, api, new ClusterAsker(member, registry, tls.Settings.HasCertificate ? tls.ClientOptions : () => null, TimeProvider.System),
        options.Console, TimeProvider.System);

    private static GrpcHost NewHost(
        EtcdApi api, ICallGate gate, Member member, ServerOptions options, ListenSockets sockets, TlsPolicy tls, CallTraces? traces,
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
        var host = new GrpcHost(api.Methods, gate, metrics, grpc, log.For("grpc/server"));
        ClientListeners.AddTo(host, api, options, tls);
        return host;
    }

    /// <param name="UntilStarted">Ends as soon as the member has started.</param>
    /// <param name="BeyondMember">Ends only after the member has stopped.</param>
    private sealed record Reserved(
        ListenSockets Sockets, TransportPolicies Policies, PeerSide Peers, CallTraces? Traces, LimitsFile? Limits, Lifetime UntilStarted,
        Lifetime BeyondMember);
}
