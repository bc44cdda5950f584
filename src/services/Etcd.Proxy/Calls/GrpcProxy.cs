using System.Text;
using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Proxy.Calls.Watching;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Calls;

/// <summary>etcd's v3 services, answered by the members of a cluster. The caller brings the listeners.</summary>
public sealed class GrpcProxy : ICallGate, IAsyncDisposable
{
    private readonly Registration? _registration;
    private readonly ProxyPages _pages;
    private readonly OpenReading _reading;
    private readonly Logger? _callLog;

    /// <param name="cluster">Stays the caller's. It has no credentials: calls are made in the name of the proxy's callers.</param>
    /// <param name="members">HTTP requests to the members.</param>
    public GrpcProxy(GrpcProxyOptions options, EtcdClient cluster, HttpMessageInvoker members, MetricRegistry registry, TimeProvider clock, Logger log)
    {
        KeySpace? keys = options.Namespace.Length > 0 ? new KeySpace(Encoding.UTF8.GetBytes(options.Namespace)) : null;
        var upstream = new Upstream(cluster.Invoker);
        var cache = new RangeCache(registry, clock);
        _reading = new OpenReading(upstream, keys, clock);
        _callLog = options.LogsCalls ? log : null;
        _pages = new ProxyPages(cluster, members, options.MembersUseTls, registry);
        if (options.ResolverPrefix.Length > 0)
            _registration = new Registration(cluster, keys, options, log);
        Methods = new ServerMethodTable(
        [
            .. new KvForwarder(upstream, keys, cache, _reading, options.OrdersReads ? new RevisionFloor() : null).Methods,
            .. new LeaseForwarder(upstream, keys, cache).Methods,
            .. new ClusterForwarder(upstream, _registration, options.AdvertiseClientUrl).Methods,
            .. new SharedWatches(upstream, keys, registry).Methods,
            .. new SpaceForwarder(upstream, keys).Methods,
            .. new HistoryForwarder(upstream, keys).Methods,
            .. PassedMethods.All(upstream),
        ]);
    }

    public ServerMethodTable Methods { get; }

    /// <summary>Puts the proxy on the list of proxies, if there is one. Call it when the listeners accept clients.</summary>
    public void Register() => _registration?.Start();

    /// <summary>For everything on the listeners that is not gRPC.</summary>
    public Task HandleAsync(HttpContext context) => _pages.HandleAsync(context);

    /// <summary>Every call is let through: the members check it.</summary>
    public GrpcStatus Enter(ServerCall call)
    {
        _callLog?.Info("grpc call", ("method", call.Method.Path), ("remote", call.Connection.RemoteEndPoint?.ToString()), ("request-bytes", call.Message.Length));
        return GrpcStatus.Ok;
    }

    /// <summary>After the listeners have stopped. Takes the proxy off the list of proxies.</summary>
    public ValueTask DisposeAsync()
    {
        _reading.Dispose();
        return _registration?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
