using Etcd.Foundation.FailPoints;
using Etcd.Store.Apply;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>One change that watchers have not been told of yet.</summary>
/// <param name="Revision">Its revision.</param>
/// <param name="IsDelete">The key was deleted.</param>
/// <param name="Record">Encoded mvccpb.KeyValue; of a deletion, with the key alone.</param>
/// <param name="Previous">Revision of the pair that it replaced; main part 0 if there was none.</param>
internal readonly record struct Change(Revision Revision, bool IsDelete, ReadOnlyMemory<byte> Record, Revision Previous);

/// <summary>Changes since the last publication, in revision order.</summary>
/// <remarks>Bounded: a request that deletes a million keys is not listed one by one; watchers then read what they missed from
/// the database.</remarks>
/// <param name="maxBytes">Of the records, which a commit cannot free while they are listed. A small put can write a large one, with <c>ignore_value</c>.</param>
internal sealed class ChangeLog(long maxBytes)
{
    private static int MaxChanges => Limit.Of(50_000, least: 2);
    private readonly List<Change> _changes = [];
    private long _bytes;

    /// <summary>There were more changes than are kept; the list is empty.</summary>
    public bool IsOverflown { get; private set; }

    public IReadOnlyList<Change> Changes => _changes;

    /// <summary>Is told of every deletion, however many there are.</summary>
    public IDeletionListener? Deletions { get; set; }

    public void Add(in Change change)
    {
        if (IsOverflown)
            return;
        if (_changes.Count == MaxChanges || (_bytes += change.Record.Length) > maxBytes)
        {
            _changes.Clear();
            IsOverflown = true;
            return;
        }
        _changes.Add(change);
    }

    public void Clear()
    {
        _changes.Clear();
        (IsOverflown, _bytes) = (false, 0);
    }
}
