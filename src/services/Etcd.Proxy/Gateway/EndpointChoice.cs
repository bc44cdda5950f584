namespace Etcd.Proxy.Gateway;

/// <summary>Decides whom the next client is connected to: the lowest priority, in it by weight or in turn (RFC 2782, "Usage rules").</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EndpointChoice(IReadOnlyList<GatewayEndpoint> endpoints, Random chance)
{
    /// <summary>Endpoints without weight get one client in so many while others have some.</summary>
    private const int ClientsPerUnweighted = 100;

    private readonly Lock _lock = new();
    // Did not answer when last dialled.
    private readonly HashSet<GatewayEndpoint> _failed = [];
    private int _turn;

    public IReadOnlyList<GatewayEndpoint> Failed
    {
        get
        {
            lock (_lock)
                return [.. _failed];
        }
    }

    /// <summary>The best that is not in <paramref name="tried"/>. Those that failed come last: one more attempt is better than refusing the client.</summary>
    /// <returns>Null when all have been tried.</returns>
    public GatewayEndpoint? Next(IReadOnlySet<GatewayEndpoint> tried)
    {
        lock (_lock)
        {
            GatewayEndpoint[] left = [.. endpoints.Where(endpoint => !tried.Contains(endpoint) && !_failed.Contains(endpoint))];
            if (left.Length == 0)
                left = [.. endpoints.Where(endpoint => !tried.Contains(endpoint))];
            if (left.Length == 0)
                return null;
            ushort best = left.Min(static endpoint => endpoint.Priority);
            return Among([.. left.Where(endpoint => endpoint.Priority == best)]);
        }
    }

    /// <returns>True if that is news.</returns>
    public bool MarkFailed(GatewayEndpoint endpoint)
    {
        lock (_lock)
            return _failed.Add(endpoint);
    }

    /// <returns>True if that is news.</returns>
    public bool MarkAnswered(GatewayEndpoint endpoint)
    {
        lock (_lock)
            return _failed.Remove(endpoint);
    }

    private GatewayEndpoint Among(GatewayEndpoint[] equals)
    {
        GatewayEndpoint[] weighted = [.. equals.Where(static endpoint => endpoint.Weight > 0)], others = [.. equals.Where(static endpoint => endpoint.Weight == 0)];
        if (weighted.Length == 0 || (others.Length > 0 && chance.Next(ClientsPerUnweighted) == 0))
            return others[(int)((uint)_turn++ % others.Length)];
        int left = chance.Next(weighted.Sum(static endpoint => endpoint.Weight));
        return weighted.First(endpoint => (left -= endpoint.Weight) < 0);
    }
}
