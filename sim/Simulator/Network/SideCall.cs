using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Network;

/// <summary>A request to a peer port from a process that is not a member yet. Its route checks the caller itself.</summary>
internal static class SideCall
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <returns>The default if the request or its response is lost or late. The receiver still carries a late one out.</returns>
    public static Task<T?> AskAsync<T>(SimMember caller, string url, Func<SimMember, Task<T?>> ask)
    {
        (VirtualNetwork network, SimProcess own) = (caller.Network, caller.Process!);
        var done = new TaskCompletionSource<T?>();
        own.After(s_patience, "no response", () => done.TrySetResult(default));
        if (network.At(url) is { Process: { } life } target && !network.IsCut(caller, target) && !network.Loses())
            life.After(network.Delay(caller, target), "request", () => _ = RespondAsync(target, life));
        return done.Task;

        async Task RespondAsync(SimMember target, SimProcess life)
        {
            try
            {
                T? response = await ask(target);
                if (!network.IsCut(target, caller) && !network.Loses())
                    own.After(network.Delay(target, caller), "response", () => done.TrySetResult(response));
            }
            catch (Exception bug)
            {
                life.Crashed(bug);
            }
        }
    }
}
