using Etcd.Foundation.Logging;

namespace Etcd.Proxy;

/// <summary>The members' client URLs, asked for again and again.</summary>
/// <param name="findAsync">The client URLs of all members; empty if no member answers. Throws only when it is cancelled.</param>
internal sealed class MemberDirectory(Func<CancellationToken, Task<IReadOnlyList<string>>> findAsync, ProxyOptions options, TimeProvider clock, Logger log)
{
    /// <summary>Used while no member is known: clients are refused until one is found.</summary>
    private static readonly TimeSpan s_intervalWithoutMembers = TimeSpan.FromSeconds(1);

    private volatile MemberEndpoint[] _endpoints = [];

    /// <summary>The members to try, in this order. The order changes with each refresh, so that proxies spread over the members.</summary>
    public MemberEndpoint[] Available => [.. _endpoints.Where(static endpoint => endpoint.IsAvailable)];

    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        List<MemberEndpoint> endpoints = [];
        foreach (string text in await findAsync(cancellationToken))
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https")
                endpoints.Add(new MemberEndpoint(url!, options.FailureWait, clock));
            else
                log.Warn("upstream URL invalid", ("url", text));
        }
        MemberEndpoint[] shuffled = [.. endpoints];
        Random.Shared.Shuffle(shuffled);
        if (shuffled.Length > 0 && !shuffled.Select(static e => e.Text).ToHashSet(StringComparer.Ordinal).SetEquals(_endpoints.Select(static e => e.Text)))
            log.Info("endpoints found", ("endpoints", shuffled.Select(static e => e.Text)));
        _endpoints = shuffled;
    }

    /// <summary>Refreshes until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            TimeSpan interval = Available.Length == 0 && options.RefreshInterval > s_intervalWithoutMembers ? s_intervalWithoutMembers : options.RefreshInterval;
            await Task.Delay(interval, clock, cancellationToken);
            try
            {
                await RefreshAsync(cancellationToken);
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                log.Warn("failed to refresh the members", LogField.Error(exception)); // Whatever it was: the next round may go well.
            }
        }
    }
}
