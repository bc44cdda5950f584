using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcdctl.Commands.Archive;

/// <summary>Which leases of a past moment the cluster still has.</summary>
internal sealed class PastLeases(LeaseClient cluster)
{
    private const int MostRemembered = 100_000;

    private readonly Dictionary<long, bool> _isAlive = [];

    public async Task<bool> IsAliveAsync(long id, CancellationToken cancellationToken)
    {
        if (_isAlive.TryGetValue(id, out bool isAlive))
            return isAlive;
        if (_isAlive.Count == MostRemembered)
            _isAlive.Clear();
        return _isAlive[id] = (await cluster.TimeToLiveAsync(id, withKeys: false, cancellationToken)).TTL >= 0;
    }

    /// <summary>With its id and its whole time to live.</summary>
    public async Task GrantAgainAsync(long id, long seconds, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.GrantAsync(seconds, id, cancellationToken);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.LeaseExists))
        {
            // Somebody else was faster.
        }
        _isAlive[id] = true;
    }
}
