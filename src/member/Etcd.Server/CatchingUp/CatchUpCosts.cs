using Etcd.Wal.Indexing;

namespace Etcd.Server.CatchingUp;

/// <summary>Weighs the entries that a follower lacks against a snapshot. Thread-safe.</summary>
/// <param name="databaseBytes">What a snapshot would carry.</param>
internal sealed class CatchUpCosts(Func<long> databaseBytes, MemberOptions options)
{
    public bool PrefersEntries(in LogTail missing) =>
        options.CatchesUpFromDisk && missing.Bytes + (options.EntryCostBytes * (long)missing.Entries) <= databaseBytes();

    /// <summary>Whether segments beyond <c>--max-wals</c> stay for these entries. Less than the database is written while a snapshot
    /// travels, unless the link is slower than the writes, and then no follower could keep up.</summary>
    /// <param name="freeBytes">On the log's disk; null if unknown.</param>
    public bool IsWorthKeeping(in LogTail missing, long? freeBytes) => missing.Bytes <= databaseBytes() && !(missing.Bytes > freeBytes / 3);
}
