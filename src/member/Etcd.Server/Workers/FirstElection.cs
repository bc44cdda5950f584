using Etcd.Server.Loop;
using Etcd.Server.Peers;

namespace Etcd.Server.Workers;

/// <summary><c>--initial-election-tick-advance</c> for a member of several (docs/formats/peer.md#first-election): once peers answer, most
/// of the first election timeout is skipped, because a leader would have been heard by then.</summary>
internal sealed class FirstElection(MemberOptions options, Connections connections, LoopInbox inbox, TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Five seconds, as long as a stream may be silent.</summary>
    private const int MaxLooks = 100;

    /// <summary>Looks until peers answer, or for five seconds.</summary>
    public async Task WaitForPeersAsync(CancellationToken stopping)
    {
        for (int look = 0; look < MaxLooks; look++)
        {
            await Task.Delay(s_interval, clock, stopping);
            if (connections.CountActivePeers() <= 1)
                continue;
            inbox.Tell(new LoopEvent.SkipTicks(options.ElectionTicks - 2));
            return;
        }
    }
}
