using System.Diagnostics;
using Etcd.Api;
using Etcd.Console;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Hosting;

/// <summary>Opens and closes a member's client port so that clients with another endpoint notice no restart.</summary>
internal sealed class ClientPort(GrpcHost host, EtcdApi api, WebConsole? console, Member member, TimeSpan requestTimeout)
{
    private static readonly TimeSpan s_waitForLeader = TimeSpan.FromSeconds(1), s_waitForCatchUp = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_drainTime = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest wait for requests at a stop. It leaves time for the other steps before the program's own limit.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(15);

    /// <summary>Lets the last responses out, also when the drain has used up the wait.</summary>
    private static readonly TimeSpan s_lastResponses = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _sinceDrain = new();
    private volatile bool _isOpen;

    public GrpcHost Host => host;

    public EtcdApi Api => api;

    /// <summary>How much longer open requests may take. The drain and the stop share this time.</summary>
    private TimeSpan TimeLeft => (requestTimeout < s_longestWait ? requestTimeout : s_longestWait) - _sinceDrain.Elapsed;

    /// <summary>Clients send calls to any member that accepts connections, so the port waits for one that is about to be ready. One that
    /// takes long needs it for probes and snapshots.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAny(member.Ready, member.Stopped, Task.Delay(s_waitForLeader, cancellationToken));
        if (member.HasLeader)
            await Task.WhenAny(member.Ready, member.Stopped, Task.Delay(s_waitForCatchUp, cancellationToken));
        await ThreadRules.MoveToPool();
        await host.StartAsync(cancellationToken);
        _isOpen = true;
    }

    /// <summary>Has the owner's stop close the port. It runs these steps from the last to the first.</summary>
    public void CloseWith(Lifetime owner)
    {
        owner.AwaitOnStop(host.DisposeAsync);
        owner.AwaitOnStop(StopHostAsync);
        if (console is not null)
            owner.AwaitOnStop(console.DisposeAsync);
        // Responses that never end by themselves go first, or the listeners would wait for them.
        owner.AwaitOnStop(() => new ValueTask(api.EndWaitingRequestsAsync()));
        // A member that has stopped by itself rejects every call, so its clients must leave before the wait for the watches.
        owner.AwaitOnStop(() => member.Cluster.Current.Members.Count > 1 ? new ValueTask(DrainAsync()) : default, "draining clients");
    }

    /// <summary>Sends the clients away, if the port is open. Watches go on meanwhile. When they end, their clients already know that they
    /// must resume at another member.</summary>
    public async Task DrainAsync()
    {
        if (!_isOpen)
            return;
        _isOpen = false;
        _sinceDrain.Start();
        await host.DrainAsync(s_drainTime);
        while (!member.Stopped.IsCompleted && host.Streams.Any(static stream => stream.Method.EndsByItself) && TimeLeft > TimeSpan.Zero)
            await Task.Delay(s_poll);
    }

    private async ValueTask StopHostAsync()
    {
        using var limit = new CancellationTokenSource(TimeLeft > s_lastResponses ? TimeLeft : s_lastResponses);
        await host.StopAsync(EtcdError.Stopped, limit.Token);
    }
}
