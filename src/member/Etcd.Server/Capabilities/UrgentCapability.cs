using System.Collections.Concurrent;
using Etcd.Foundation.Threading;
using Etcd.Server.Workers;

namespace Etcd.Server.Capabilities;

/// <summary>A feature of single members that requests wait for, so a member is asked as soon as it matters. Never blocks.</summary>
/// <param name="learned">Called when a member has responded, or has failed to.</param>
internal sealed class UrgentCapability(
    Feature feature, ClusterCapabilities capabilities, IExecutor executor, Jobs jobs, Action learned, CancellationToken stopping)
{
    private readonly ConcurrentDictionary<ulong, bool> _beingAsked = new();

    /// <inheritdoc cref="ClusterCapabilities.Supports"/>
    public bool? IsSupportedBy(ulong id)
    {
        bool? isSupported = capabilities.Supports(id, feature);
        if (isSupported is null && capabilities.IsWorthAsking(id) && _beingAsked.TryAdd(id, true))
            AskSoon(id);
        return isSupported;
    }

    private void AskSoon(ulong id) =>
        executor.Post(new WorkItem(() => _ = jobs.RunAsync("capabilities of the leader", _ => AskAsync(id), stopping)));

    private async Task AskAsync(ulong id)
    {
        await capabilities.AskAsync(id, stopping);
        _beingAsked.TryRemove(id, out _);
        learned();
    }
}
