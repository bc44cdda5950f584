using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Watch;

namespace Etcd.Simulation.Checkers;

/// <summary>Watches everything at one member, over all its lives, and writes it into the <see cref="RevisionLog"/>.</summary>
/// <remarks>It takes the place of the model in a rebuilt cluster.</remarks>
internal sealed class Chronicler
{
    /// <summary>After a restart so much is looked at again: what is applied anew must be what was applied before.</summary>
    private const int Repeated = 200;

    private readonly RevisionLog _log;
    private readonly Scheduler _scheduler;
    private readonly SimMember _member;
    private WatchFeed? _feed;
    private long _last = 1;

    public Chronicler(SimMember member, RevisionLog log, Scheduler scheduler)
    {
        (_member, _log, _scheduler) = (member, log, scheduler);
        member.Started += _ => Open();
    }

    private void Open()
    {
        _feed = new WatchFeed(_member, Receive);
        long compacted = _member.Running!.Kv.CompactedRevision;
        long start = Math.Max(Math.Max(2, _last - Repeated), compacted + 1);
        if (compacted > _last)
            _log.Compacted(compacted);
        _feed.Create("\0", "\0", start, WatchFlags.None);
    }

    private void Receive(WatchResponse response)
    {
        if (response.Canceled)
        {
            _log.Compacted(response.CompactRevision);
            _last = Math.Max(_last, response.CompactRevision);
            if (_member.Running is not null)
                Open();
            return;
        }
        foreach (IGrouping<long, Event> revision in response.Events.GroupBy(static e => e.Kv.ModRevision))
        {
            _log.Add(_member.Name, revision.Key, [.. revision], _scheduler.Now);
            _last = Math.Max(_last, revision.Key);
        }
    }
}
