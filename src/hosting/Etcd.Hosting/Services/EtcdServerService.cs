using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Etcd.Hosting.Services;

/// <summary>A member that lives as long as the program around it.</summary>
/// <remarks>It starts and stops in the thread pool, because a desktop program may wait for its host on the UI thread.</remarks>
internal sealed class EtcdServerService(ParsedCommandLine settings, ILogger<EtcdServerService> log, IHostApplicationLifetime program)
    : IHostedService, IAsyncDisposable, IDisposable
{
    private readonly CancellationTokenSource _disposed = new();
    private Task _starting = Task.CompletedTask;
    private IRunningServer? _server;

    public Task StartAsync(CancellationToken cancellationToken) =>
        _starting = Task.Run(() => StartMemberAsync(cancellationToken), cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Interlocked.Exchange(ref _server, null) is { } server
        ? Task.Run(() => server.DisposeAsync().AsTask(), CancellationToken.None)
        : Task.CompletedTask;

    /// <summary>Also stops the member, because a host whose start has failed is disposed without a stop.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopAsync(CancellationToken.None).ConfigureAwait(false);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task StartMemberAsync(CancellationToken cancellationToken)
    {
        var lines = new Logger(new HostLogSink(log), settings.Options.LogLevel, TimeProvider.System);
        foreach (Notice notice in settings.Notices)
            lines.Write(notice.Level, notice.Text);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _disposed.Token);
        _server = await ServerStart.RunAsync(settings.Options, lines, end.Token);
        _ = StopWithAsync(_server, lines);
    }

    /// <summary>A program that counts on its etcd cannot go on without it.</summary>
    private async Task StopWithAsync(IRunningServer server, Logger lines)
    {
        Exception? cause = await server.Stopped;
        if (_server is null)
            return; // The program stops it.
        lines.Fatal("the etcd member has stopped, and the program stops with it", ("error", cause?.Message ?? "removed from its cluster"));
        program.StopApplication();
    }
}
