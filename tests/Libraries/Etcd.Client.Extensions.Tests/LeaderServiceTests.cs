using System.Threading.Channels;
using Etcd.Client.Extensions.Tests.Client;
using Etcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests;

public sealed class LeaderServiceTests(SharedServer server)
{
    private static readonly LeaderOptions s_options = new() { TimeToLive = TimeSpan.FromHours(1) };

    private readonly string _name = Guid.NewGuid().ToString();
    private readonly Terms _terms = new();
    private readonly Log _log = new();

    [Fact]
    public async Task Work_LostOrFailed_RunsAgainInANewScope()
    {
        using IHost host = await StartAsync(_name);
        Term lost = await _terms.NextAsync();
        await host.Services.GetRequiredService<IKvClient>().DeleteAsync(KeyRange.Prefix(_name), Cancellation);
        await lost.EndWhenCancelledAsync();
        (await _terms.NextAsync()).End.SetException(new IOException("disk full"));
        Term last = await _terms.NextAsync();

        Assert.Equal(
            ["Information", "disposed", "Warning", "Information", "disposed", "Error disk full", "Information"],
            await _log.Lines.Reader.ReadAllAsync(Cancellation).Take(7).ToListAsync().Soon());
        Assert.False(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        await Task.WhenAll(host.StopAsync(Cancellation), last.EndWhenCancelledAsync());
    }

    [Fact]
    public async Task Work_OfTwoElections_HoldsBothUntilTheHostStops()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        using IHost host = await StartAsync(_name + "/a", _name + "/b");
        Term finished = await _terms.NextAsync(), running = await _terms.NextAsync();
        finished.End.SetResult();
        await _log.Lines.Reader.ReadAllAsync(Cancellation).FirstAsync(static line => line == "disposed").Soon();
        Assert.True((await client.Kv.Txn().If(finished.Leadership.IsOwner()).CommitAsync(Cancellation)).Succeeded);

        await Task.WhenAll(host.StopAsync(Cancellation), running.EndWhenCancelledAsync());

        await client.QueuedAsync(_name, 0);
    }

    private async Task<IHost> StartAsync(params string[] elections)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["ConnectionStrings:store"] = server.Etcd.ConnectionString;
        builder.Logging.AddProvider(_log).AddFilter("Microsoft", LogLevel.None);
        builder.Services.AddEtcdClient("store").AddSingleton(_terms).AddSingleton(_log).AddSingleton<TimeProvider>(new SkippingClock());
        foreach (string election in elections)
            builder.Services.AddEtcdLeaderService<Work>(election, s_options);
        IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        return host;
    }

    private sealed class Work(Terms terms, Log log) : ILeaderWork, IDisposable
    {
        public Task RunAsync(IEtcdOwnership leadership, CancellationToken cancellationToken) =>
            terms.RunAsync(leadership, cancellationToken);

        public void Dispose() => log.Lines.Writer.TryWrite("disposed");
    }

    private sealed class Log : ILoggerProvider, ILogger
    {
        public Channel<string> Lines { get; } = Channel.CreateUnbounded<string>();

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        IDisposable? ILogger.BeginScope<TState>(TState state) => null;

        void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? problem, Func<TState, Exception?, string> format) =>
            Lines.Writer.TryWrite($"{level} {problem?.Message}".Trim());

        public void Dispose() => Lines.Writer.TryComplete();
    }
}
