using Etcd.Foundation.Logging;
using Etcd.Store.Alarms;
using Etcd.Store.Backend;

namespace Etcd.Server.Workers;

/// <summary>Warns in the log when the data comes near the quota: once, and again only after it was clearly lower.</summary>
internal sealed class SpaceWatch(BatchingBackend backend, Logger log)
{
    private const double LowerAgainShare = 0.7;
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
            ("largest-prefixes", LargestPrefixes.Of(backend)),
            ("cure", fix));
    }
}
