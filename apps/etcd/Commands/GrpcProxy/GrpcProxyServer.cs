using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Listening;
using Etcd.Networking.Dialling;
using Etcd.Networking.Dns;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.App.Commands.GrpcProxy;

/// <summary>A gRPC proxy in this process (<c>etcd grpc-proxy start</c>).</summary>
internal sealed class GrpcProxyServer : IRunningServer
{
    /// <summary>What grpc-go's servers take, and so Go's proxy.</summary>
    private const int UsualReceiveBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(1);

    private readonly GrpcProxySettings _settings;
    private readonly Logger _log;
    private readonly MetricRegistry _registry = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly GrpcProxyTls _tls;
    private readonly EtcdClient _cluster;
    private readonly HttpMessageInvoker _members;
    private readonly Proxy.Calls.GrpcProxy _proxy;
    private readonly GrpcHost _host;
    private Task _syncing = Task.CompletedTask;

    private GrpcProxyServer(GrpcProxySettings settings, IReadOnlyList<string> endpoints, Logger log)
    {
        (_settings, _log) = (settings, log);
        ProcessMetrics.Register(_registry);
        _tls = new GrpcProxyTls(settings, log);
        _cluster = Connect(endpoints);
        _members = new HttpMessageInvoker(new SocketsHttpHandler { ConnectCallback = DialMemberAsync, UseProxy = false });
        _proxy = new(settings.Proxy with { MembersUseTls = _tls.MembersUseTls }, _cluster, _members, _registry, TimeProvider.System, log);
        var options = new GrpcServerOptions
        {
            MaxReceiveMessageBytes = Math.Max(UsualReceiveBytes, settings.MaxSendBytes),
            MaxConcurrentStreams = settings.MaxConcurrentStreams,
            KeepAliveMinTime = settings.KeepAliveMinTime,
            KeepAliveInterval = settings.KeepAliveInterval > TimeSpan.Zero ? settings.KeepAliveInterval : Timeout.InfiniteTimeSpan,
            KeepAliveTimeout = settings.KeepAliveTimeout > TimeSpan.Zero ? settings.KeepAliveTimeout : TimeSpan.FromSeconds(20),
            SlowCall = settings.Proxy.LogsCalls ? TimeSpan.FromTicks(1) : TimeSpan.Zero, // Each call is slow enough then for a line with its end.
        };
        _host = new GrpcHost(_proxy.Methods, _proxy, new GrpcServerMetrics(_registry, _proxy.Methods, withHandlingTime: false), options, log);
    }

    public Task<Exception?> Stopped { get; } = new TaskCompletionSource<Exception?>().Task;

    /// <exception cref="BootException">The settings cannot work; the message is Go's where Go has one.</exception>
    public static async Task<GrpcProxyServer> StartAsync(GrpcProxySettings settings, Logger log, CancellationToken cancellationToken)
    {
        log = log.For("grpcproxy");
        GrpcProxyRules.Check(settings);
        IPEndPoint address = await GrpcProxyRules.ListenAddressAsync(settings.ListenAddress);
        IReadOnlyList<DiscoveredClientUrl> discovered = await new ClientSrvDiscovery(settings.Discovery, DnsClient.FromFile().LookupSrv, log).FindAsync(cancellationToken);
        var server = new GrpcProxyServer(settings, discovered.Count > 0 ? [.. discovered.Select(static url => url.Url)] : settings.Endpoints, log);
        try
        {
            await server.ListenAsync(address, cancellationToken);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        using var patience = new CancellationTokenSource(s_stopPatience);
        await _host.StopAsync(EtcdError.Stopped, patience.Token);
        await _host.DisposeAsync();
        await _syncing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _proxy.DisposeAsync();
        _members.Dispose();
        _cluster.Dispose();
        _tls.Dispose();
        _stopping.Dispose();
    }

    private async ValueTask<Stream> DialMemberAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        Stream stream = await Dialer.Tunnelling.OpenAsync(context, cancellationToken);
        return context.InitialRequestMessage.RequestUri?.Scheme == Uri.UriSchemeHttps
            ? await _tls.Members.DialAsync(stream, context.DnsEndPoint.Host, [], cancellationToken)
            : stream;
    }

    private EtcdClient Connect(IReadOnlyList<string> endpoints)
    {
        SslClientAuthenticationOptions? tls = _tls.MembersUseTls ? _tls.Members.ClientOptions() : null;
        try
        {
            return new EtcdClient(new EtcdClientOptions
            {
                Endpoints = endpoints,
                Proxy = new EnvironmentProxy(),
                Tls = tls,
                TlsRefresh = tls is null ? null : (tls, _tls.Members.Refresh),
                KeepAliveTime = _settings.DialKeepAliveTime > TimeSpan.Zero ? _settings.DialKeepAliveTime : null,
                KeepAliveTimeout = _settings.DialKeepAliveTimeout,
                PingsWhenIdle = _settings.PingsWhenIdle,
                MaxSendBytes = _settings.MaxSendBytes > 0 ? _settings.MaxSendBytes : int.MaxValue,
                MaxReceiveBytes = Math.Min(_settings.MaxReceiveBytes > 0 ? _settings.MaxReceiveBytes : int.MaxValue, Array.MaxLength),
            });
        }
        catch (FormatException wrong)
        {
            throw new BootException(wrong.Message, "name the members' client URLs in --endpoints", cause: wrong);
        }
    }

    private async Task ListenAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        Action<ListenOptions>? secure = _tls.Clients.Settings.HasCertificate ? listener => _tls.Clients.Secure(listener, ListenerKind.Client) : null;
        _host.Listen(address, new ListenerRole(ServesGrpc: true, _proxy.HandleAsync), secure);
        if (_settings.MetricsUrl.Length > 0)
        {
            Uri url = GrpcProxyRules.MetricsUrl(_settings.MetricsUrl, hasCertificate: secure is not null);
            EndPoint place =
                ListenAddress.IsUnix(url) ? ListenAddress.Of(url) : await GrpcProxyRules.ListenAddressAsync(ListenAddress.Print(url));
            _host.Listen(place, new ListenerRole(ServesGrpc: false, _proxy.HandleAsync) { IsForMonitoring = true },
                TransportPolicies.IsSecure(url) ? listener => _tls.Clients.Secure(listener, ListenerKind.Metrics) : null);
            _log.Info("gRPC proxy listening for metrics", ("address", EndpointUrls.Print(url)));
        }
        try
        {
            await _host.StartAsync(cancellationToken);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            throw ListenFailure.Of("--listen-addr", _settings.ListenAddress, problem);
        }
        _log.Info("listening for gRPC proxy client requests", ("address", _settings.ListenAddress));
        _proxy.Register();
        if (_settings.AutoSyncInterval > TimeSpan.Zero)
            _syncing = SyncAsync();
        _log.Info("started gRPC proxy", ("address", _settings.ListenAddress));
    }

    private async Task SyncAsync()
    {
        while (true)
        {
            await Task.Delay(_settings.AutoSyncInterval, _stopping.Token);
            try
            {
                await _cluster.SyncEndpointsAsync(_stopping.Token);
            }
            catch (EtcdClientException problem)
            {
                _log.Warn("failed to sync the endpoints with the members", LogField.Error(problem));
            }
        }
    }
}
