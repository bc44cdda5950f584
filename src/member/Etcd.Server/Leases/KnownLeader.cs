using Etcd.Foundation.Threading;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Workers;

namespace Etcd.Server.Leases;

/// <summary>The leader, for calls to it that must end when it no longer leads: a frozen one never responds. Thread-safe.</summary>
internal sealed class KnownLeader
{
    private volatile Tenure _current = new(RaftIds.None, new CancellationTokenSource());

    public KnownLeader(RaftView view, IExecutor executor) => view.LeaderChanged += (_, leaderId) =>
    {
        Tenure ended = _current;
        _current = new Tenure(leaderId, new CancellationTokenSource());
        executor.Post(new WorkItem(ended.Source.Cancel)); // The callers must not continue on the member loop.
    };

    public void Deconstruct(out ulong id, out CancellationToken replaced)
    {
        Tenure current = _current;
        (id, replaced) = (current.LeaderId, current.Source.Token);
    }

    private sealed record Tenure(ulong LeaderId, CancellationTokenSource Source);
}
