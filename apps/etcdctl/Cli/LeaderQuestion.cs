using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcdctl.Globals;

namespace Etcdctl.Cli;

/// <summary>Asks a member whether it has a leader, to explain a call that timed out.</summary>
internal static class LeaderQuestion
{
    /// <summary>Does not log in, because a log-in needs a leader.</summary>
    public static async Task<LeaderAnswer> AskAsync(string endpoint, ClientSettings settings, Terminal terminal)
    {
        Task<LeaderAnswer> byMetrics = AskMetricsAsync(endpoint, settings, terminal); // At the same time, because the exit waits.
        try
        {
            using EtcdClient client = (settings with { Credentials = null, AuthToken = null, CommandTimeout = null }).Create(terminal);
            using var limit = new CancellationTokenSource(TimeLimits.OfDiagnosis(settings.CommandTimeout));
            return (await client.Maintenance.StatusAsync(endpoint, limit.Token)).Leader == 0 ? LeaderAnswer.NoLeader : LeaderAnswer.HasLeader;
        }
        catch (EtcdClientException refusal) when (refusal.Is(EtcdError.UserEmpty) || refusal.Is(EtcdError.PermissionDenied) || refusal.Is(EtcdError.UserNotFound))
        {
            return await byMetrics;
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException)
        {
            // A member that has not joined its cluster yet reports no status.
            return await byMetrics == LeaderAnswer.NoLeader ? LeaderAnswer.NoLeader : LeaderAnswer.Silent;
        }
    }

    private static async Task<LeaderAnswer> AskMetricsAsync(string endpoint, ClientSettings settings, Terminal terminal)
    {
        try
        {
            using var limit = new CancellationTokenSource(TimeLimits.OfDiagnosis(settings.CommandTimeout));
            return await ServerMetric.HasLeader.ReadAsync(endpoint, settings.Tls.Load(), terminal, client: null, limit.Token) switch
            {
                null => LeaderAnswer.Refused,
                0 => LeaderAnswer.NoLeader,
                _ => LeaderAnswer.HasLeader,
            };
        }
        catch (Exception problem) when (problem is ExitException or OperationCanceledException)
        {
            return LeaderAnswer.Refused;
        }
    }
}

/// <summary>What a member says about its leader, from the least telling answer to the most telling one.</summary>
internal enum LeaderAnswer
{
    Silent,

    /// <summary>The member runs, but tells only users that are logged in.</summary>
    Refused,
    NoLeader,
    HasLeader,
}
