using Etcd.Foundation.Logging;
using Etcd.Protocol.Space;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Workers;

/// <summary>Warns in the log when the data comes near the quota: once, and again only after it was clearly lower.</summary>
internal sealed class SpaceWatch(BatchingBackend backend, MvccStore store, Logger log)
{
    private const double LowerAgainShare = 0.7;
    private const int MostNames = 3, LeastPercent = 5;
    private bool _hasWarned;

    /// <summary>Called regularly.</summary>
    public void Look()
    {
        if (_hasWarned)
        {
            _hasWarned = backend.NeededBytes >= backend.QuotaBytes * LowerAgainShare;
            return;
        }
        if (!backend.IsNearQuota)
            return;
        _hasWarned = true;
        long held = backend.PinnedPageBytes;
        string fix = held > backend.QuotaBytes / 10
            ? $"a snapshot, a backup or a hash keeps {held} compacted bytes in use until it ends; raise --quota-backend-bytes"
            : "compact, delete keys that are not needed, or raise --quota-backend-bytes";
        log.Warn(
            "the database is close to its quota; at the quota, writes are refused",
            ("current-db-size-in-use-bytes", backend.NeededBytes), ("quota-size-bytes", backend.QuotaBytes),
            ("largest-prefixes", DescribeLargest()),
            ("cure", fix));
    }

    /// <summary>For example <c>/registry/ 99%, /registry/events/ 61%, /registry/pods/ 20%</c>. A single key counts as a prefix.</summary>
    private string DescribeLargest()
    {
        UsageResponse usage = store.Usage(new UsageRequest { Limit = MostNames }, ranges: null, CancellationToken.None);
        return string.Join(", ", usage.Prefixes.Concat(usage.Keys)
            .Select(row => (Name: row.Name.ToStringUtf8(), Percent: 100 * row.Sizes.Bytes / Math.Max(usage.Total.Bytes, 1)))
            .Where(static row => row.Percent >= LeastPercent).OrderByDescending(static row => row.Percent).Take(MostNames)
            .Select(static row => $"{row.Name} {row.Percent}%"));
    }
}
