using Etcd.Client;
using Etcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Etcd.Hosting.Tests;

public sealed class ServiceTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <param name="isStopped">A host whose later service fails to start is only disposed.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AddEtcdServer_InAProgramWithAHost_ServesWhileTheProgramRuns(bool isStopped)
    {
        using var folder = new TempDirectory();
        string client = $"http://127.0.0.1:{Ports.Next()}", peer = $"http://127.0.0.1:{Ports.Next()}";
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddEtcdServer(
            $"--data-dir={folder.Path}/etcd", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}");
        using IHost program = builder.Build();

        await program.StartAsync(Cancellation);
        using var etcd = new EtcdClient(new EtcdClientOptions { Endpoints = [client], RequestTimeout = TimeSpan.FromSeconds(30) });
        await etcd.Kv.PutAsync("a", "b", Cancellation);
        Assert.Equal("b", await etcd.Kv.GetStringAsync("a", Cancellation));
        if (isStopped)
            await program.StopAsync(Cancellation);
        else
            program.Dispose();

        EtcdClientException stopped = await ShortDeadline.GrowUntilAsync(FailToGetAsync, failure => failure.Fault is not null);
        Assert.Equal("connection refused", stopped.Cause);

        async Task<EtcdClientException> FailToGetAsync(TimeSpan limit)
        {
            using var late = new EtcdClient(new EtcdClientOptions { Endpoints = [client], RequestTimeout = limit });
            return await Assert.ThrowsAsync<EtcdClientException>(() => late.Kv.GetStringAsync("a", Cancellation));
        }
    }

    [Fact]
    public async Task AddEtcdServer_DisposedWhileItWaitsForAQuorum_EndsItsStart()
    {
        using var folder = new TempDirectory();
        string client = $"http://127.0.0.1:{Ports.Next()}", peer = $"http://127.0.0.1:{Ports.Next()}";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddEtcdServer(
            $"--data-dir={folder.Path}/etcd", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
            $"--initial-cluster=default={peer},absent=http://127.0.0.1:{Ports.Next()}");
        IHost program = builder.Build();
        Task starting = program.StartAsync(Cancellation);
        await Wait.UntilAsync(() => Directory.Exists(folder.Combine("etcd")));

        program.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting.WaitAsync(Wait.Limit, Cancellation));
    }

    [Fact]
    public void AddEtcdServer_WrongFlag_IsRefusedAtOnce()
    {
        ArgumentException refused = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddEtcdServer("--data-dirs=x"));
        Assert.Contains("data-dirs", refused.Message, StringComparison.Ordinal);
    }
}
