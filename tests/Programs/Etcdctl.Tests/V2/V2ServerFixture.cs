using Etcd.TestKit;

[assembly: AssemblyFixture(typeof(Etcdctl.Tests.V2.V2ServerFixture))]

namespace Etcdctl.Tests.V2;

/// <summary>One real server with the v2 API that tests share; each uses its own keys.</summary>
public sealed class V2ServerFixture : IAsyncDisposable
{
    private readonly Lazy<Task<RealEtcd>> _server = new(() => RealEtcd.StartAsync("--enable-v2"));

    /// <summary><c>http://host:port</c>.</summary>
    public async Task<string> UrlAsync() => "http://" + (await _server.Value).Endpoint;

    public async ValueTask DisposeAsync()
    {
        if (_server.IsValueCreated && _server.Value.IsCompletedSuccessfully)
            await (await _server.Value).DisposeAsync();
    }
}
