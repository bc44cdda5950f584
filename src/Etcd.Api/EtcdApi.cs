using Etcd.Api.Admission;
using Etcd.Api.Gateway;
using Etcd.Api.Health;
using Etcd.Api.Http;
using Etcd.Api.Recipes;
using Etcd.Api.Services;
using Etcd.Api.V2;
using Etcd.Api.Watching;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Server;

namespace Etcd.Api;

/// <summary>Everything that a member offers to clients, ready for listeners.</summary>
public sealed class EtcdApi : IDisposable
{
    private readonly IMember _member;
    private readonly ApiOptions _options;
    private readonly TimeProvider _clock;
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
        Gate = new MemberGate(member, metrics) { Cures = new RefusalCures(member, options) };
        Limits = new RateLimiter(member, registry, clock);
        Methods = new ServerMethodTable(CreateMethods(metrics, registry));
        var access = new AccessPolicy(options.HostWhitelist, options.CorsOrigins);
        var root = new RootCheck(member);
        var v2Metrics = new V2Metrics(registry, member);
        _v2 = options.EnableV2 ? new V2Endpoints(member, options, access, root, v2Metrics, clock) : null;
        _openKeys = options is { EnableV2: true, IsV2Explicit: true } ? new OpenKeysWarning(member, options.Log) : null;
        registry.AddSampledGauge(
            "etcd_server_v2_keys_open",
            "Whether --enable-v2 leaves v2 keys open to anybody although authentication is enabled. 1 if it does, 0 otherwise.",
            () => _openKeys is { IsOpen: true } ? 1 : 0);
        _gateway = options.EnableGateway ? new JsonGateway(member, Gate, Methods, options) : null;
        Http = new HttpEndpoints(member, registry, metrics, access, root, _v2, _gateway, options);
    }

    public ICallGate Gate { get; }

    public RateLimiter Limits { get; }

    public ServerMethodTable Methods { get; }

    public HttpEndpoints Http { get; }

    /// <summary>To be set to false while the server does not want calls: stopping, or defragmenting if so configured.</summary>
    public ServiceHealth Health { get; } = new();

    /// <summary>Makes the JSON gateway's calls count like those over gRPC, as in Go; before listeners start.</summary>
    public void CountGatewayCallsIn(GrpcServerMetrics metrics) => _gateway?.Metrics = metrics;

    /// <summary>Ends streams that want a leader when there is none; runs until canceled.</summary>
    public Task WatchLeaderAsync(GrpcHost host, CancellationToken cancellationToken) =>
        new LeaderWatchdog(_member, () => host.Streams.Concat(_gateway?.Streams ?? []), _options.ElectionTimeout, _clock).RunAsync(cancellationToken);

    /// <summary>Ends HTTP requests that wait for changes, which the host does not know as streams; the server stops.</summary>
    public Task EndHttpWatchesAsync()
    {
        _gateway?.EndStreams();
        return _v2?.EndWatchesAsync() ?? Task.CompletedTask;
    }

    public void Dispose()
    {
        _openKeys?.Dispose();
        _v2?.Dispose();
    }

    private IEnumerable<ServerMethod> CreateMethods(ApiMetrics metrics, MetricRegistry registry)
    {
        var times = new ReadTimes(registry, _options, _clock);
        var lists = new ListLane(_member, _options.MaxListBytes, _clock);
        registry.AddSampledGauge("etcd_server_lists_waiting", "Requests for many keys that wait for memory.", () => lists.Waiting);
        var callers = new Callers(_member);
        var headers = new ResponseHeaders(_member);
        var space = new SpaceGuard(_member);
        var requests = new KvRequests(_member, callers, space, times, _options);
        var sender = new ReplySender(_options.MaxUnsentBytes, _clock);
        var eventMemory = new MemoryLine(_options.MaxUnsentBytes / 2);
        var waiters = new LargeWaiters(callers, _options.MaxWaiterBytes);
        return
        [
            .. new KvService(_member, requests, Limits, lists, callers, headers, times, _options, sender).Methods,
            .. new WatchService(_member, callers, headers, metrics, eventMemory, _options, _clock).Methods,
            .. new LeaseService(_member, callers, headers, space, lists, metrics).Methods,
            .. new ClusterService(_member, callers, headers).Methods,
            .. new MaintenanceService(_member, callers, headers, metrics, _clock, _options.Log).Methods,
            .. new AuthService(_member, callers, headers, lists).Methods,
            .. new LockService(_member, requests, waiters, callers, headers, _clock).Methods,
            .. new ElectionService(_member, requests, waiters, sender, eventMemory, callers, headers, _clock).Methods,
            .. new HealthService(Health).Methods,
        ];
    }
}
