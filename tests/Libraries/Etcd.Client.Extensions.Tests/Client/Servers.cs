using Etcd.Testing;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>A server for one test class, whose tests run one after the other and can therefore count leases.</summary>
public abstract class ClassServer : IAsyncLifetime
{
    private IAsyncDisposable? _server;
    private string _endpoint = "";

    public async ValueTask InitializeAsync() => (_server, _endpoint) = await StartAsync();

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;

    internal EtcdClient Connect(FaultyCalls? faults = null) =>
        new(new EtcdClientOptions { Endpoints = [_endpoint], Interceptors = faults is null ? [] : [faults] });

    protected abstract Task<(IAsyncDisposable Server, string Endpoint)> StartAsync();
}

public sealed class OurServer : ClassServer
{
    protected override async Task<(IAsyncDisposable Server, string Endpoint)> StartAsync()
    {
        EtcdTestServer server = await EtcdTestServer.StartAsync();
        return (server, server.Endpoint);
    }
}

public sealed class GoServer : ClassServer
{
    protected override async Task<(IAsyncDisposable Server, string Endpoint)> StartAsync()
    {
        RealEtcd server = await RealEtcd.StartAsync();
        return (server, server.Endpoint);
    }
}
