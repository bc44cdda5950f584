using System.Diagnostics;
using System.Diagnostics.Metrics;
using Etcd.Testing;
using Etcd.TestKit;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Etcd.Client.Extensions.Tests;

public sealed class ServiceTests(SharedServer server)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void AddEtcdClient_WithoutConnectionString_SaysHowToSetIt()
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()).AddEtcdClient("orders");
        using ServiceProvider provider = services.BuildServiceProvider();

        InvalidOperationException refused = Assert.Throws<InvalidOperationException>(provider.GetRequiredService<EtcdClient>);

        Assert.StartsWith("There is no connection string \"orders\". Set the variable ConnectionStrings__orders=etcd://", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HealthCheck_ServerStops_SaysWhichAndWhy()
    {
        await using EtcdTestServer own = await EtcdTestServer.StartAsync(Cancellation);
        using var client = new EtcdClient(own.Endpoint);
        var context = new HealthCheckContext { Registration = new HealthCheckRegistration("etcd", new EtcdHealthCheck(client), HealthStatus.Unhealthy, tags: null) };
        Assert.Equal(HealthStatus.Healthy, (await new EtcdHealthCheck(client).CheckHealthAsync(context, Cancellation)).Status);

        await own.StopMemberAsync(0);
        HealthCheckResult result = await ShortDeadline.GrowUntilAsync(
            limit => new EtcdHealthCheck(client, limit).CheckHealthAsync(context, Cancellation),
            result => result.Description!.Contains("refused", StringComparison.Ordinal));

        Assert.Equal(HealthStatus.Unhealthy, result.Status);
        Assert.Contains($"{new Uri(own.Endpoint).Authority}: connect: connection refused", result.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HealthCheck_OfTheServices_IsHealthy()
    {
        await using ServiceProvider services = server.Services(static each => each.AddHealthChecks().AddEtcd("store"));

        HealthReport report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancellation);

        Assert.Equal(HealthStatus.Healthy, report.Entries["store"].Status);
    }

    [Fact]
    public async Task Lock_Held_IsNotGivenTwice()
    {
        await using ServiceProvider services = server.Services(static each => each.AddEtcdLocks());
        IDistributedLock nightly = services.GetRequiredService<IDistributedLockProvider>().CreateLock("nightly");

        await using (IDistributedSynchronizationHandle held = await nightly.AcquireAsync(cancellationToken: Cancellation))
        {
            Assert.False(held.HandleLostToken.IsCancellationRequested);
            Assert.Null(await nightly.TryAcquireAsync(cancellationToken: Cancellation));
            await Assert.ThrowsAsync<TimeoutException>(() => nightly.AcquireAsync(TimeSpan.FromMilliseconds(100), Cancellation).AsTask());
        }

        await using IDistributedSynchronizationHandle? next = await nightly.TryAcquireAsync(cancellationToken: Cancellation);
        Assert.NotNull(next);
    }

    [Fact]
    public async Task DataProtection_TwoInstances_ReadEachOther()
    {
        await using ServiceProvider one = server.Services(static each => each.AddDataProtection().SetApplicationName("shop").PersistKeysToEtcd());
        await using ServiceProvider other = server.Services(static each => each.AddDataProtection().SetApplicationName("shop").PersistKeysToEtcd());

        string secret = one.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookie").Protect("text");

        Assert.Equal("text", other.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookie").Unprotect(secret));
    }

    [Fact]
    public void DataProtection_ElementsWithoutANameOrWithTheSame_AreAllKept()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        var keys = new EtcdXmlRepository(client, "elements/");
        foreach (string? name in (string?[])[null, null, "", "", "same", "same"])
            keys.StoreElement(new System.Xml.Linq.XElement("key"), name);
        Assert.Equal(6, keys.GetAllElements().Count);
    }

    [Fact]
    public async Task Calls_OfAnAddedClient_AreTracedAndMeasured()
    {
        var activities = new List<Activity>();
        using var tracing = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == EtcdTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity => { lock (activities) activities.Add(activity); },
        };
        ActivitySource.AddActivityListener(tracing);
        int measured = 0;
        using var metering = new MeterListener();
        metering.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == EtcdTelemetry.Name)
                listener.EnableMeasurementEvents(instrument);
        };
        metering.SetMeasurementEventCallback<double>((_, _, _, _) => Interlocked.Increment(ref measured));
        metering.Start();
        await using ServiceProvider services = server.Services(static _ => { });

        await services.GetRequiredService<EtcdClient>().Kv.PutAsync("traced", "1", Cancellation);

        lock (activities)
        {
            // Other tests run at the same time.
            Activity put = activities.First(static each => each.OperationName == "etcdserverpb.KV/Put");
            Assert.Equal("OK", put.GetTagItem("rpc.response.status_code"));
        }
        Assert.InRange(measured, 1, int.MaxValue);
    }
}
