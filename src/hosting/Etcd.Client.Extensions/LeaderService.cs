using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Etcd.Client.Extensions;

/// <summary>Campaigns while the program runs. No error stops the program: an outage of etcd would stop all its instances.</summary>
internal sealed class LeaderService<TWork>(IServiceProvider services, string name, LeaderOptions options) : BackgroundService
    where TWork : ILeaderWork
{
    private readonly IEtcdClient _client = services.GetRequiredService<IEtcdClient>();
    private readonly TimeProvider _clock = services.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly ILogger _log = services.GetService<ILoggerFactory>()?.CreateLogger("Etcd.Client.Leader") ?? NullLogger.Instance;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        TimeSpan pause = TimeSpan.FromSeconds(5);
        LeaderOptions logged = options with { OnRetry = options.OnRetry + (problem => LeaderLog.Retrying(_log, name, problem.Message)) };
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await _client.RunAsLeaderAsync(name, LeadAsync, logged, stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception problem)
            {
                LeaderLog.Failed(_log, name, pause.TotalSeconds, problem);
            }
            await Task.Delay(pause, _clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadAsync(IEtcdOwnership leadership, CancellationToken cancellationToken)
    {
        LeaderLog.Elected(_log, name, leadership.FencingToken);
        try
        {
            AsyncServiceScope scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                await scope.ServiceProvider.GetRequiredService<TWork>().RunAsync(leadership, cancellationToken).ConfigureAwait(false);
            // If it resigned, the next instance would do the finished work again.
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (leadership.Lost.IsCancellationRequested)
                LeaderLog.Lost(_log, name);
        }
    }
}

internal static partial class LeaderLog
{
    [LoggerMessage(1, LogLevel.Information, "This instance is the leader of {Election}, with fencing token {FencingToken}")]
    public static partial void Elected(ILogger logger, string election, long fencingToken);

    [LoggerMessage(2, LogLevel.Warning, "This instance has lost the leadership of {Election}; its work has ended")]
    public static partial void Lost(ILogger logger, string election);

    [LoggerMessage(3, LogLevel.Warning, "The campaign for {Election} failed and is tried again: {Cause}")]
    public static partial void Retrying(ILogger logger, string election, string cause);

    [LoggerMessage(4, LogLevel.Error, "The work or the campaign of {Election} failed; this instance campaigns again in {Seconds} s")]
    public static partial void Failed(ILogger logger, string election, double seconds, Exception problem);
}
