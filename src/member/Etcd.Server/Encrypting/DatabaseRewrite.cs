using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Server.Storage;
using Etcd.Server.Workers;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Encrypting;

/// <summary>Has the database copied with the current data key, if disk and quota have room. One thread at a time.</summary>
/// <param name="isCatchingUp">No copy begins meanwhile: it would take the disk from a member that its cluster is waiting for.</param>
internal sealed class DatabaseRewrite(
    BatchingBackend backend, Defragmenter defragmenter, DiskReserve reserve, Func<bool> isCatchingUp, MemberOptions options)
{
    private Task? _copy;
    private EncryptionProblem? _problem;
    private bool _hasGivenWay;

    /// <summary>By which encryption makes the database grow. Measured once, for that reads the whole file.</summary>
    private double? _addedShare;

    /// <summary>The next <see cref="Advance"/> tries again what has failed.</summary>
    public void Reset() => _problem = null;

    /// <summary>Called while the database has another key.</summary>
    /// <returns>What keeps it from being copied; null if nothing does.</returns>
    public EncryptionProblem? Advance()
    {
        if (_copy is { IsCompleted: true } ended)
        {
            Exception? failure = ended.Exception?.GetBaseException();
            // The compaction that it gave way to makes room, so only a second time needs the operator.
            if (failure is not null && (failure is not NearQuotaException || _hasGivenWay))
                _problem = Describe(failure);
            (_hasGivenWay, _copy) = (failure is NearQuotaException, null);
        }
        // Or each attempt would take half of the room that the last has left.
        if (_hasGivenWay && MvccStore.IsCompacting(backend))
            return _problem;
        if (_problem is null && _copy is null && !isCatchingUp() && (_problem = FindLackOfRoom()) is null)
            _copy = defragmenter.RewriteAsync();
        return _problem;
    }

    private EncryptionProblem Describe(Exception failure) => new($"cannot rewrite the database: {failure.Message}", failure switch
    {
        CorruptException => "replace this member",
        NearQuotaException => $"start the member with --quota-backend-bytes={2 * backend.QuotaBytes}",
        _ => DiskErrors.SimpleFixFor(failure, $"the disk of {options.SnapDirectory}")
            ?? $"check the disk of {options.SnapDirectory}, and make room",
    });

    private EncryptionProblem? FindLackOfRoom()
    {
        _addedShare ??= (double)FileCleaning.BytesAddedByEncryption(backend) / backend.LiveBytes;
        long added = backend.Key is null ? (long)(_addedShare * backend.LiveBytes) : 0, bytes = backend.LiveBytes + added;
        // The alarm would stop the writes of the whole cluster.
        if (added > 0 && bytes > backend.QuotaBytes - (backend.QuotaBytes / 20))
        {
            return new(
                $"the encrypted database would take {bytes >> 20} MiB of a quota of {backend.QuotaBytes >> 20} MiB",
                $"compact the history, or start the member with --quota-backend-bytes={2 * bytes}");
        }
        long needed = bytes + (bytes / 4) + (2 * options.WalSegmentBytes);
        return reserve.HasFree(needed)
            ? null
            : new("the disk has no room for a copy of the database", $"make {(needed >> 20) + 1} MiB free for {options.SnapDirectory}");
    }
}
