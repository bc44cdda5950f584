using Etcd.Api.Admission;
using Etcd.Api.Archiving;
using Etcd.Api.Certificates;
using Etcd.Api.Encrypting;
using Etcd.Api.Gateway;
using Etcd.Api.Health;
using Etcd.Api.History;
using Etcd.Api.Http;
using Etcd.Api.Pipeline;
using Etcd.Api.Recipes;
using Etcd.Api.Records;
using Etcd.Api.Security;
using Etcd.Api.Services;
using Etcd.Api.Sharing;
using Etcd.Api.Traffic;
using Etcd.Api.V2;
using Etcd.Api.Watching;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Server;

namespace Etcd.Api;

/// <summary>Everything that a member offers to clients, ready for listeners.</summary>
public sealed class EtcdApi : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly IMember _member;
    private readonly ApiOptions _options;
    private readonly TimeProvider _clock;
    private readonly WatchService _watches;
    private readonly V2Endpoints? _v2;
    private readonly OpenKeysWarning? _openKeys;
    private readonly JsonGateway? _gateway;

    /// <param name="registry">Gets the API's metrics, and is what <c>/metrics</c> shows.</param>
    public EtcdApi(IMember member, ApiOptions options, MetricRegistry registry, TimeProvider clock)
    {
        _member = member;
        _options = options;
        _clock = clock;
        var metrics = new ApiMetrics(registry);
        Limits = new RateLimiter(member, registry, clock);
        MemoryMetrics.Register(registry, member.Memory);
        ArchiveMetrics.Register(registry, member, clock);
        EncryptionMetrics.Register(registry, member);
        Recorder.Add(new HttpCallMetrics(registry));
        Records = new CallRecords(Recorder);
        if (member.Audit is { } log)
        {
            var audit = new CallAudit(log, clock);
            audit.Register(registry);
            Records.Add(audit);
            Records.Audit = audit;
            Records.Blocking = audit.Blocks ? audit : null;
        }
        var pipeline = new RequestPipeline(member, Limits, Recorder, Records);
        var rejections = new Rejections(registry);
        var shares = new UserShares(member, rejections);
        Sessions = new UserSessions(member, rejections);
        Recorder.Add(new DeniedConnections(member.Memory, Sessions));
        Quotas = new PrefixQuotas(member.Kv, new ClientQuotas(member).Read, rejections);
        var callers = new Callers(member, Sessions);
        Rights = new Rights(member, callers, options, clock);
        Security = new SecurityFacts(member, options, clock);
        Traffic = new TrafficCounter(member, clock);
        Records.Add(Traffic);
        var headers = new ResponseHeaders(member);
        _watches = new WatchService(member, callers, Records, headers, metrics, options, clock);
        Routes = [.. CreateRoutes(callers, shares, headers, metrics, registry)];
        var gate = new MemberGate(member, metrics, Routes)
        {
            Fixes = new RefusalFixes(member, options),
            ServesBeforeReady = options.ServesBeforeReady,
        };
        Gate = gate;
        Records.Know(Routes);
        Methods = new ServerMethodTable(Routes.Select(route => route.Through(pipeline)));
        var access = new AccessPolicy(options.HostWhitelist, options.CorsOrigins, options.OwnHostNames);
        var v2Metrics = new V2Metrics(registry, member);
        _v2 = options.EnableV2 ? new V2Endpoints(member, options, access, pipeline, callers, v2Metrics, clock) : null;
        _openKeys = options is { EnableV2: true, IsV2Explicit: true } ? new OpenKeysWarning(member, options.Log) : null;
        registry.AddSampledGauge(
            "etcd_server_v2_keys_open",
            "Whether --enable-v2 leaves v2 keys open to anybody although authentication is enabled. 1 if it does, 0 otherwise.",
            () => _openKeys is { IsOpen: true } ? 1 : 0);
        _gateway = options.EnableGateway ? new JsonGateway(member, gate, Recorder, Methods, options) : null;
        Http = new HttpEndpoints(
            member, new MemberProbe(member, Health), pipeline, callers, Rights, registry, metrics, access, _v2, options);
        Http.Add(_gateway?.Routes ?? []);
        MemberChecks.Declare(member, options.Log);
        _openKeys?.Declare(member.Health);
        Rights.Legacy.Declare(member.Health);
        new ShareHealth(member, shares, Sessions, Quotas).Declare(registry, Http.AdminMetrics);
        HealthMetrics.Register(member.Health, registry, Http.AdminMetrics);
        registry.AddSampledCounter("etcd_server_log_lines_lost_total", "Log lines that an output rejected.", () => options.Log.Loss.Lines);
    }

    public ICallGate Gate { get; }

    /// <summary>Completes when stock gRPC clients may use this member.</summary>
    public Task Ready => _options.ServesBeforeReady ? Task.CompletedTask : _member.Ready;

    internal Rpc[] Routes { get; }

    /// <summary>For routes that others add to <see cref="Http"/>.</summary>
    public Rights Rights { get; }

    /// <summary>Is told of every call on any route; give it to the host, too.</summary>
    public CallRecorder Recorder { get; } = new();

    /// <summary>Tells its listeners who did what in each call.</summary>
    public CallRecords Records { get; }

    public ApiOptions Options => _options;

    public RateLimiter Limits { get; }

    public PrefixQuotas Quotas { get; }

    public UserSessions Sessions { get; }

    public SecurityFacts Security { get; }

    public TrafficCounter Traffic { get; }

    public ServerMethodTable Methods { get; }

    public HttpEndpoints Http { get; }

    /// <summary>To be set to false while the server does not want calls: stopping, or defragmenting if so configured.</summary>
    public ServiceHealth Health { get; } = new();

    /// <summary>Makes the JSON gateway's calls count like those over gRPC, as in Go; before listeners start.</summary>
    public void CountGatewayCallsIn(GrpcServerMetrics metrics) => _gateway?.Metrics = metrics;

    /// <summary>Ends streams that want a leader when there is none; runs until canceled.</summary>
    public Task WatchLeaderAsync(GrpcHost host, CancellationToken cancellationToken) =>
        new LeaderWatchdog(_member, () => host.Streams.Concat(_gateway?.Streams ?? []), _options.ElectionTimeout, _clock).RunAsync(cancellationToken);

    /// <summary>Prepares all watches for the server's stop. Then ends HTTP watches and the waits for locks, which the host does not know as
    /// streams.</summary>
    public async Task EndWaitingRequestsAsync()
    {
        await _watches.NotifyBeforeEndAsync();
        _gateway?.EndStreams();
        await Task.WhenAll(_stopping.CancelAsync(), _v2?.EndWatchesAsync() ?? Task.CompletedTask);
    }

    public void Dispose()
    {
        _openKeys?.Dispose();
        _v2?.Dispose();
    }

    private IEnumerable<Rpc> CreateRoutes(
        Callers callers, UserShares shares, ResponseHeaders headers, ApiMetrics metrics, MetricRegistry registry)
    {
        var times = new ReadTimes(registry, _options, _clock);
        var space = new SpaceGuard(_member);
        var gate = new WriteGate(shares, Quotas, space, callers);
        var requests = new KvRequests(_member, callers, gate, times, _options);
        var ownKv = new InProcessKv(_member, requests, callers, _stopping.Token);
        var sender = new ReplySender(_clock);
        return
        [
            .. new KvService(_member, requests, Rights, callers, headers, times, _options, sender).Routes,
            .. _watches.Routes,
            .. new LeaseService(_member, Rights, callers, headers, gate, metrics) { Audit = Records.Audit }.Routes,
            .. new ClusterService(_member, Rights, headers).Routes,
            .. new InvitationService(_options.Inviter, Rights, headers).Routes,
            .. new MaintenanceService(_member, Rights, callers, headers, metrics, _clock, _options.Log).Routes,
            .. new SpaceService(_member, Rights, callers, headers).Routes,
            .. new HistoryService(_member, Rights, callers, headers, _clock).Routes,
            .. new EncryptionService(_member, Rights, headers).Routes,
            .. new CertificateService(_options.Certificates, Rights, headers).Routes,
            .. new ArchiveService(_member, Rights, headers, _clock).Routes,
            .. new SecurityService(Security, Rights).Routes,
            .. new MonitorService(_member, Rights, headers, text => Http.WriteMetrics(text, isForAdmin: true), _options, _clock).Routes,
            .. new TrafficService(Traffic, Rights).Routes,
            .. new AuthService(_member, Rights, callers, headers, space).Routes,
            .. new LockService(_member, ownKv, Rights, callers, headers, _clock).Routes,
            .. new ElectionService(_member, ownKv, Rights, sender, callers, headers, _clock) { Audit = Records.Audit }.Routes,
            .. new HealthService(Health).Routes,
        ];
    }
}
