using Etcd.Client;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;

namespace Etcdctl.Commands.Archive;

/// <summary>A revision that the cluster's store still has. Go's etcd serves it too.</summary>
internal sealed class StoredPast(KvClient kv, PastRequest wanted, string description, CancellationToken cancellationToken) : IPast
{
    /// <summary>Values have up to a few megabytes.</summary>
    private const int ChangesPerPage = 100;

    public long Revision => wanted.Revision;

    public string Description => description;

    public IAsyncEnumerable<IReadOnlyList<Event>> ReadAsync() => !wanted.OnlyChanged ? ReadAt(Revision)
        : new Difference(new RangePages(kv, Revision, followsCompaction: false), KeyRange.Between(wanted.Key, wanted.RangeEnd))
            .FindAsync(ReadAt(Revision - 1), cancellationToken)
            .Select(static each => new Event
            {
                Type = each.Present is null ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
                Kv = each.Present ?? new KeyValue { Key = each.Key },
                PrevKv = each.Past,
            })
            .Chunk(ChangesPerPage);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private IAsyncEnumerable<IReadOnlyList<Event>> ReadAt(long revision) => new RangePages(kv, revision, followsCompaction: false)
        .ReadAsync(wanted.Key, wanted.RangeEnd, cancellationToken)
        .Select(static pairs => pairs.Select(static pair => new Event { Kv = pair }).ToArray());
}
