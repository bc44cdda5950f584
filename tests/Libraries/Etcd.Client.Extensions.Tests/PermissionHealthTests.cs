using Etcd.Client.Extensions.Tests.Client;
using Etcd.Protocol.Rpc;
using Etcd.Testing;
using Etcd.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Etcd.Client.Extensions.Tests.Client.Waiting;
using static Etcd.Protocol.Auth.Permission.Types.Type;

namespace Etcd.Client.Extensions.Tests;

/// <summary>The health check of a user with few permissions.</summary>
public sealed class PermissionHealthTests : IAsyncLifetime
{
    private readonly FaultyCalls _calls = new();
    private EtcdTestServer _etcd = null!;

    public async ValueTask InitializeAsync()
    {
        _etcd = await EtcdTestServer.StartAsync(Cancellation);
        await _etcd.EnableAuthenticationAsync(
            ("app", Readwrite, KeyRange.Prefix("/app/")), ("writer", Write, KeyRange.One("/log")), ("nobody", Read, null),
            ("etcd:monitor", Read, null));
    }

    public ValueTask DisposeAsync() => _etcd.DisposeAsync();

    [Theory]
    [InlineData("app", "", "", null)]
    [InlineData("app", "?prefix=/", "", null)]
    [InlineData("app", "?prefix=/app/", "cache", null)]
    [InlineData("writer", "", "", null)]
    [InlineData("etcd%3Amonitor", "", "", null)]
    [InlineData("nobody", "", "", "any key")]
    [InlineData("app", "?prefix=/shop/", "", "the prefix \"/shop/\", which the client uses")]
    [InlineData("app", "", "cache", "the prefix \"cache/\", which the cache uses")]
    [InlineData("app", "", "locks", "the prefix \"locks/\", which the lock provider uses")]
    [InlineData("app", "", "leader", "the prefix \"cleaner/\", which the leader service uses")]
    [InlineData("app", "", "protection", "the prefix \"data-protection/\", which Data Protection uses")]
    public async Task Check_IsHealthy_OnlyWithAPermissionForEachPrefixInUse(string user, string settings, string service, string? missing)
    {
        await using ServiceProvider services = Services($"{user}:secret@", settings, service);

        HealthReportEntry result = await CheckAsync(services);

        Assert.Equal(missing is null ? null : $"etcd's user \"{user}\" has no permission for {missing}", result.Description?.Split(';')[0]);
        Assert.Equal(missing is null ? HealthStatus.Healthy : HealthStatus.Unhealthy, result.Status);
    }

    [Fact]
    public async Task Check_AsksForPermissionsOnce_AndNoticesTheirLoss()
    {
        await using ServiceProvider services = Services("app:secret@", "", "");
        await CheckAsync(services);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(services)).Status);
        Assert.Single(_calls.Requests.OfType<AuthUserGetRequest>());
        using var root = new EtcdClient($"etcd://root:secret@{new Uri(_etcd.Endpoint).Authority}");

        await root.Auth.UserRevokeRoleAsync("app", "app", Cancellation);

        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync(services)).Status);
    }

    [Fact]
    public async Task Check_WithASuppliedTokenWhoseReadIsDenied_IsDegraded()
    {
        using var user = new EtcdClient($"etcd://nobody:secret@{new Uri(_etcd.Endpoint).Authority}");
        await user.AuthenticateAsync(Cancellation);
        string? token = ((Connections.IConnection)user.Invoker).Token;
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [_etcd.Endpoint], AuthToken = token });

        HealthCheckResult result = await new EtcdHealthCheck(client, TestKit.Wait.Limit).CheckHealthAsync(new(), Cancellation);

        Assert.Equal(HealthStatus.Degraded, result.Status);
    }

    private static async Task<HealthReportEntry> CheckAsync(ServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancellation)).Entries["store"];

    private ServiceProvider Services(string credentials, string settings, string service)
    {
        string connection = $"etcd://{credentials}{new Uri(_etcd.Endpoint).Authority}{settings}";
        IServiceCollection services = new ServiceCollection().AddLogging()
            .AddSingleton<IConfiguration>(
                new ConfigurationBuilder().AddInMemoryCollection([new("ConnectionStrings:store", connection)]).Build())
            .AddEtcdClient("store", options => options with { Interceptors = [_calls] });
        services.AddHealthChecks().AddEtcd("store", timeout: TestKit.Wait.Limit);
        _ = service switch
        {
            "cache" => services.AddEtcdCache(),
            "locks" => services.AddEtcdLocks(),
            "leader" => services.AddEtcdLeaderService<Idle>("cleaner"),
            "protection" => services.AddDataProtection().PersistKeysToEtcd().Services,
            _ => services,
        };
        return services.BuildServiceProvider();
    }

    private sealed class Idle : ILeaderWork
    {
        public Task RunAsync(IEtcdOwnership leadership, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
