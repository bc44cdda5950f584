using Etcd.Archive.Format;
using Etcd.Protocol.History;
using Etcd.Protocol.Raft;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Archive.History;

/// <summary>Finds who made changes from the entries between two marks, without a replay (docs/adr/0094-history.md).</summary>
/// <remarks>An entry is a candidate if its request fits the change, and if enough writes lie before it and after it for the revisions of
/// the marks. The true entry is always among the candidates, so an author that they all share is right.</remarks>
/// <param name="changes">Each has a revision after <paramref name="before"/>, up to that of <paramref name="reached"/>.</param>
internal sealed class AuthorSearch(IReadOnlyList<FoundChange> changes, Mark before, Mark reached)
{
    // For each change its first candidate, and the first that has another author. A place counts the writes since the earlier mark.
    private readonly (long Place, ChangeAuthor? Author, long RivalPlace)[] _candidates = new (long, ChangeAuthor?, long)[changes.Count];
    private long _writes;

    /// <summary>Takes the entries in order.</summary>
    public void Read(in Entry entry)
    {
        if (entry.Index <= before.Index || entry.Index > reached.Index || EntryWrites.Of(entry) is not { } writes)
            return;
        _writes++;
        for (int i = 0; i < changes.Count; i++)
        {
            ref (long Place, ChangeAuthor? Author, long RivalPlace) found = ref _candidates[i];
            if (found.RivalPlace > 0 || before.Revision + _writes < changes[i].Revision || !writes.MayHaveMade(changes[i]))
                continue;
            if (found.Author is null)
                found = (_writes, writes.Author, 0);
            else if (!found.Author.Equals(writes.Author))
                found.RivalPlace = _writes;
        }
    }

    /// <summary>Gives each change its author, unless the entries leave a doubt.</summary>
    public void Finish()
    {
        for (int i = 0; i < changes.Count; i++)
        {
            long lastPlace = _writes - (reached.Revision - changes[i].Revision);
            (long place, ChangeAuthor? author, long rivalPlace) = _candidates[i];
            if (place <= lastPlace && (rivalPlace == 0 || rivalPlace > lastPlace))
                changes[i].Changes.Author = author;
        }
    }
}
