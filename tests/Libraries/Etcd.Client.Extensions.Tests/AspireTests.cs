using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Etcd.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Etcd.Client.Extensions.Tests;

/// <summary>Both sides of Aspire. The tests send the event that starts a resource, so they need no orchestrator.</summary>
public sealed class AspireTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AddEtcd_WithDataDirectory_ServesAProjectAndKeepsItsKeys()
    {
        using var folder = new TestKit.TempDirectory();
        foreach (string? expected in new[] { null, "b" })
        {
            IDistributedApplicationBuilder builder = NewBuilder();
            EtcdResource store = builder.AddEtcd("store").WithDataDirectory(folder.Combine("data")).Resource;
            ServiceDescriptor added = builder.Services.Last(static service => service.ServiceType == typeof(IHostedService));
            await using DistributedApplication app = builder.Build();
            Assert.Equal(KnownResourceStates.Running, await StartAsync(builder, app, store));

            HostApplicationBuilder project = Host.CreateEmptyApplicationBuilder(settings: null);
            project.Configuration["ConnectionStrings:store"] = await store.ConnectionStringExpression.GetValueAsync(Cancellation);
            project.AddEtcdClient("store").AddEtcdClient("store");
            using IHost host = project.Build();
            EtcdClient client = host.Services.GetRequiredService<EtcdClient>();

            Assert.Equal(expected, await client.Kv.GetStringAsync("a", Cancellation));
            await client.Kv.PutAsync("a", "b", Cancellation);
            Assert.Equal(HealthStatus.Healthy, await HealthAsync(host, "store"));
            Assert.Equal(HealthStatus.Healthy, await HealthAsync(app, "store_check"));

            var shutdown = (IHostedLifecycleService)added.ImplementationFactory!(app.Services);
            await shutdown.StoppedAsync(Cancellation);
            Assert.Equal(HealthStatus.Unhealthy, await HealthAsync(app, "store_check"));
        }
    }

    [Fact]
    public async Task AddEtcd_PortInUse_FailsAndNamesIt()
    {
        await using EtcdTestServer other = await EtcdTestServer.StartAsync(Cancellation);
        var taken = new Uri(other.Endpoint);
        IDistributedApplicationBuilder builder = NewBuilder();
        EtcdResource store = builder.AddEtcd("store", taken.Port).Resource;
        await using DistributedApplication app = builder.Build();

        Assert.Equal(KnownResourceStates.FailedToStart, await StartAsync(builder, app, store));

        Exception problem = await Assert.ThrowsAnyAsync<Exception>(async () => await store.ConnectionStringExpression.GetValueAsync(Cancellation));
        Assert.Contains(taken.Authority, problem.Message, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Unhealthy, await HealthAsync(app, "store_check"));
    }

    [Fact]
    public async Task AppHost_DisposedBeforeTheMemberIsShownAsRunning_EndsWithoutAnError()
    {
        IDistributedApplicationBuilder builder = NewBuilder();
        EtcdResource store = builder.AddEtcd("store").OnConnectionStringAvailable(
            static (_, _, stopping) => Task.WhenAny(Task.Delay(Timeout.Infinite, stopping))).Resource;
        DistributedApplication app = builder.Build();
        await InitializeAsync(builder, app, store);
        await store.ConnectionStringExpression.GetValueAsync(Cancellation);

        Assert.Null(await Record.ExceptionAsync(async () => await app.DisposeAsync()));
    }

    [Fact]
    public void AddEtcd_Published_TakesASecretParameter()
    {
        IDistributedApplicationBuilder builder = NewBuilder("--operation", "publish");

        Assert.Equal("{store-connection-string.value}", builder.AddEtcd("store").Resource.ConnectionStringExpression.ValueExpression);
        Assert.True(Assert.Single(builder.Resources.OfType<ParameterResource>()).Secret);
    }

    private static IDistributedApplicationBuilder NewBuilder(params string[] arguments) => DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { Args = [.. arguments, "--DcpPublisher:CliPath=unused", "--DcpPublisher:DashboardPath=unused"], DisableDashboard = true });

    private static Task InitializeAsync(IDistributedApplicationBuilder builder, DistributedApplication app, EtcdResource resource)
    {
        ResourceLoggerService logs = app.Services.GetRequiredService<ResourceLoggerService>();
        return builder.Eventing.PublishAsync(
            new InitializeResourceEvent(resource, builder.Eventing, logs, app.ResourceNotifications, app.Services), Cancellation);
    }

    private static async Task<string> StartAsync(IDistributedApplicationBuilder builder, DistributedApplication app, EtcdResource resource)
    {
        await InitializeAsync(builder, app, resource);
        return await app.ResourceNotifications.WaitForResourceAsync(resource.Name, [KnownResourceStates.Running, .. KnownResourceStates.TerminalStates], Cancellation);
    }

    private static async Task<HealthStatus> HealthAsync(IHost host, string check) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancellation)).Entries[check].Status;
}
