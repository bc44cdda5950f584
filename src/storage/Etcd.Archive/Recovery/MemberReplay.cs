using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.Apply;

namespace Etcd.Archive.Recovery;

/// <summary>Applies a stopped member's own log to a copy of its database, as its next start would, but to the last entry.</summary>
/// <param name="databasePath">The copy.</param>
public sealed class MemberReplay(IFileSystem files, string databasePath, Keyring keys, TimeProvider clock)
{
    private const long PendingBytes = 32 << 20;

    /// <summary>With etcd's default election timeout.</summary>
    private const long MinimumLeaseSeconds = 2;

    private const int EntriesBetweenCompactions = 10_000;

    /// <param name="snapshotIndex">What the entries follow.</param>
    /// <param name="v2Document">As of that index; empty if the member has none.</param>
    /// <returns>The state after the last entry, committed to the file.</returns>
    /// <exception cref="CorruptException">The database is damaged, or an entry does not fit it.</exception>
    public ReplayedState Run(
        ulong snapshotIndex, ReadOnlyMemory<byte> v2Document, IReadOnlyList<Entry> entries, CancellationToken cancellationToken)
    {
        // The member's --max-learners is not known here. The database shows which learners it rejected.
        var start = new ReplayStart(v2Document, MinimumLeaseSeconds, MaxLearners: int.MaxValue) { SnapshotIndex = snapshotIndex };
        var state = new ReplayedState(files, databasePath, start, PendingBytes, keys, clock);
        try
        {
            foreach (Entry entry in entries.Where(entry => entry.Index > state.Index))
                state.Additions.Read(entry);
            RepeatedEntries.Prepare(state.Rooms, entries);
            long now = clock.UnixNanoseconds();
            foreach (Entry entry in entries)
            {
                cancellationToken.ThrowIfCancellationRequested();
                state.Apply(entry, now);
                if (entry.Index % EntriesBetweenCompactions == 0)
                    state.Settle(cancellationToken);
            }
            state.Settle(cancellationToken);
            state.Commit();
            return state;
        }
        catch (Exception failure)
        {
            state.Abandon();
            if (failure is InvariantException)
                throw new CorruptException(databasePath, -1, $"the log cannot be applied to the database: {failure.Message}");
            throw;
        }
    }
}
