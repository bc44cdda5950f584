using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.Apply;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Comparing;
using Etcd.Store.Membership;

namespace Etcd.Archive.Recovery;

/// <summary>Applies another server's log to an earlier copy of its database, and compares the result with a later copy.</summary>
/// <param name="earlierPath">This file is changed. It need not exist if the log begins at its first entry.</param>
public sealed class ComparedReplay(IFileSystem files, string earlierPath, string laterPath, CancellationToken cancellationToken)
{
    private const long PendingBytes = 8 << 20;
    private const int MostRejections = 100_000;

    private readonly ReplayComparison _result = new();
    private readonly Dictionary<long, string> _rejectionBefore = [];
    private bool _hasOwnSalts;

    /// <summary>The other server's setting.</summary>
    public required long MinimumLeaseSeconds { get; init; }

    /// <inheritdoc cref="MinimumLeaseSeconds"/>
    public required int MaxLearners { get; init; }

    /// <summary>Of the entry that was applied last. Any thread.</summary>
    public ulong Index { get; private set; }

    /// <param name="entries">From the one after the earlier copy on.</param>
    /// <returns>Null if they end before the later copy.</returns>
    /// <exception cref="InvariantException">This server would stop at the entry after <see cref="Index"/>.</exception>
    public ReplayComparison? Run(IEnumerable<Entry> entries)
    {
        ulong last = StoredPosition.Read(files, laterPath).Index;
        Index = StoredPosition.Read(files, earlierPath).Index;
        using BoltDatabase laterFile = Open(laterPath);
        using BoltReadTransaction later = laterFile.BeginRead();
        using IEnumerator<Entry> log = entries.GetEnumerator();
        var start = new ReplayStart(default, MinimumLeaseSeconds, MaxLearners) { SnapshotIndex = Index };
        using (var state = new ReplayedState(files, earlierPath, start, PendingBytes, Keyring.None, TimeProvider.System))
        {
            _result.FirstRevision = state.Kv.AppliedRevision;
            while (Index < last && log.MoveNext())
                Count(Apply(state, log.Current), state.Kv.AppliedRevision);
            if (Index < last)
                return null;
            _result.LastRevision = state.Kv.AppliedRevision;
            _result.Differences.AddRange(CompareSmallBuckets(state, later, log));
            state.Settle(cancellationToken);
            state.Commit();
            (_result.CompactedRevision, _result.HasV2Keys) = (state.Kv.CompactedRevision, state.V2.HasKeys);
        }
        CompareKeys(later);
        return _result;
    }

    private BoltDatabase Open(string path) =>
        BoltDatabase.Open(files, path, new BoltOptions { ReadOnly = true, InitialMapBytes = 0 }, cancellationToken);

    private AppliedEntry Apply(ReplayedState state, in Entry entry)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _hasOwnSalts |= state.Cluster.Current.Version < ClusterVersion.V35;
        AppliedEntry applied = state.Apply(entry, unixNanoseconds: 0);
        if (applied.Compaction is not null)
            state.Settle(cancellationToken);
        Index = entry.Index;
        return applied;
    }

    private void Count(in AppliedEntry applied, long revision)
    {
        if ((applied.IsConfChange ? "MemberChange" : applied.Kind?.ToString()) is not { } kind)
            return;
        _result.Entries[kind] = _result.Entries.GetValueOrDefault(kind) + 1;
        bool changesKeys = applied.Kind is RequestKind.Put or RequestKind.DeleteRange or RequestKind.Txn or RequestKind.LeaseRevoke;
        if (changesKeys && applied.Result.Error is { } error && _rejectionBefore.Count < MostRejections)
            _rejectionBefore.TryAdd(revision + 1, $"entry {Index}, a {kind}, with \"{error.Message}\"");
    }

    /// <summary>Go's 3.4 stores its index only with a change of keys, so its copy may also have the entries up to the next one.</summary>
    private IReadOnlyList<Difference> CompareSmallBuckets(ReplayedState state, BoltReadTransaction later, IEnumerator<Entry> log)
    {
        bool indexLags = !StoredVersions.Read(later).HasTerm;
        _hasOwnSalts |= indexLags;
        var theirs = SmallBuckets.Read(later, _hasOwnSalts);
        IReadOnlyList<Difference> Compare() => SmallBuckets.Read(state.Rooms.Backend, _hasOwnSalts).Compare(theirs);

        IReadOnlyList<Difference> fewest = Compare();
        while (indexLags && fewest.Count > 0 && log.MoveNext())
        {
            AppliedEntry applied = Apply(state, log.Current);
            if (state.Kv.AppliedRevision > _result.LastRevision)
                break;
            Count(applied, _result.LastRevision);
            if (Compare() is var found && found.Count < fewest.Count)
                fewest = found;
        }
        return fewest;
    }

    private void CompareKeys(BoltReadTransaction later)
    {
        using BoltDatabase ourFile = Open(earlierPath);
        using BoltReadTransaction ours = ourFile.BeginRead();
        var keys = new KeyComparison(ours, later, cancellationToken);
        if (keys.Run(Math.Max(_result.LastRevision, StoredContent.ReadRevision(later))) is { } difference)
        {
            _result.Differences.Insert(0, difference);
            _result.Suspect = _rejectionBefore.GetValueOrDefault(difference.FirstRevision);
        }
        (_result.Records, _result.NewestComparedPut) = (keys.Records, keys.NewestPut);
    }
}
