using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Commands.History;

/// <summary>The history from a server without historypb.History: a watch from the last compaction, and a range at it.</summary>
/// <param name="cause">Why that server reads no archive.</param>
internal sealed class WatchedHistory(EtcdClient client, HistoryRequest request, string cause, CancellationToken cancellationToken)
{
    private const int MostKeysPerRevision = 1000;

    /// <summary>Go's etcd sends a watch what it has missed every 100 ms.</summary>
    private static readonly TimeSpan s_quiet = TimeSpan.FromMilliseconds(300);

    private readonly LinkedList<RevisionChanges> _newestFirst = [];
    private long _nextRevision;

    public async IAsyncEnumerable<HistoryResponse> ReadAsync()
    {
        long present = (await RangeAsync(new RangeRequest { CountOnly = true })).Header.Revision;
        if (request.MaxRevision > present)
            throw new ExitException(ExitCode.Error, EtcdError.FutureRevision.Message);
        long newest = request.MaxRevision > 0 ? request.MaxRevision : present, compacted = 1;
        while (await WatchAsync(compacted + 1, newest) is { } later)
            compacted = later;
        yield return new HistoryResponse { Changes = { _newestFirst } };
        long last = Math.Min(compacted, newest), left = request.Limit - _newestFirst.Count;
        if (last > 1 && left == 0)
            _nextRevision = Math.Max(_nextRevision, last);
        if (last > 1 && left > 0)
        {
            yield return new HistoryResponse { Gap = new HistoryGap { LastRevision = last, Reason = $"they are compacted, and {cause}" } };
            yield return new HistoryResponse { Changes = { await ReadKeptAsync(compacted, last, left) } };
        }
        yield return new HistoryResponse { NextRevision = _nextRevision };
    }

    private Task<RangeResponse> RangeAsync(RangeRequest range)
    {
        (range.Key, range.RangeEnd) = (request.Key, request.RangeEnd);
        return client.Kv.RangeAsync(range, cancellationToken);
    }

    /// <returns>The compacted revision, if the first one is gone.</returns>
    private async Task<long?> WatchAsync(long first, long newest)
    {
        (_nextRevision, long seen) = (0, first - 1);
        _newestFirst.Clear();
        await using Watcher watcher = client.Watch.Open(
            KeyRange.Between(request.Key, request.RangeEnd), new WatchOptions { StartRevision = first, PreviousKeyValue = request.PrevKv });
        try
        {
            while (seen < newest)
            {
                WatchResponse response = await NextAsync(watcher);
                foreach (Event change in response.Events.Where(each => each.Kv.ModRevision <= newest))
                    Add(change);
                // Some releases report progress before the events up to it, so the keys that exist must all have been seen.
                seen = response.Events.Count > 0 ? response.Events[^1].Kv.ModRevision
                    : await HasUnseenAsync(seen, newest) ? seen
                    : response.Header.Revision;
            }
            return null;
        }
        catch (WatchCanceledException ended) when (ended.CompactRevision > 0)
        {
            return ended.CompactRevision;
        }
    }

    private async Task<WatchResponse> NextAsync(Watcher watcher)
    {
        Task<WatchResponse> next = watcher.NextAsync(cancellationToken);
        while (await Task.WhenAny(next, Task.Delay(s_quiet, CancellationToken.None)) != next)
            await watcher.RequestProgressAsync(cancellationToken);
        return await next;
    }

    private async Task<bool> HasUnseenAsync(long seen, long newest) =>
        (await RangeAsync(new RangeRequest { MinModRevision = seen + 1, MaxModRevision = newest, Limit = 1, KeysOnly = true }))
            .Kvs.Count > 0;

    private void Add(Event change)
    {
        if (_newestFirst.First?.Value.Revision != change.Kv.ModRevision)
            _newestFirst.AddFirst(new RevisionChanges { Revision = change.Kv.ModRevision });
        if (_newestFirst.Count > request.Limit)
        {
            _nextRevision = _newestFirst.Last!.Value.Revision;
            _newestFirst.RemoveLast();
        }
        RevisionChanges changes = _newestFirst.First!.Value;
        if (changes.Events.Count < MostKeysPerRevision)
            changes.Events.Add(change);
        else
            changes.MoreKeys++;
    }

    private async Task<RevisionChanges[]> ReadKeptAsync(long compacted, long last, long limit)
    {
        RangeResponse kept = await RangeAsync(new RangeRequest
        {
            Revision = compacted,
            MaxModRevision = last,
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = limit + MostKeysPerRevision,
            KeysOnly = request.KeysOnly,
        });
        RevisionChanges[] all =
        [
            .. kept.Kvs.GroupBy(static pair => pair.ModRevision, static (revision, pairs) => new RevisionChanges
            {
                Revision = revision,
                Kept = true,
                Events = { pairs.Select(static pair => new Event { Kv = pair }) },
            }),
        ];
        // The range may have ended inside its last revision.
        int whole = (int)Math.Min(limit, kept.More && all.Length > 1 ? all.Length - 1 : all.Length);
        _nextRevision = whole < all.Length ? all[whole].Revision : kept.More ? all[^1].Revision - 1 : 0;
        return all[..whole];
    }
}
