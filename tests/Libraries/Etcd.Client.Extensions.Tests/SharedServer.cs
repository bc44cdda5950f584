using Etcd.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

[assembly: AssemblyFixture(typeof(Etcd.Client.Extensions.Tests.SharedServer))]

namespace Etcd.Client.Extensions.Tests;

/// <summary>One server for all tests of this project; each has keys of its own.</summary>
public sealed class SharedServer : IAsyncLifetime
{
    public EtcdTestServer Etcd { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Etcd = await EtcdTestServer.StartAsync();

    public ValueTask DisposeAsync() => Etcd.DisposeAsync();

    /// <summary>The services of a program with a connection string "store".</summary>
    public ServiceProvider Services(Action<IServiceCollection> add)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder()
            .AddInMemoryCollection([new("ConnectionStrings:store", Etcd.ConnectionString)]).Build());
        services.AddLogging();
        services.AddEtcdClient("store");
        add(services);
        return services.BuildServiceProvider();
    }
}
