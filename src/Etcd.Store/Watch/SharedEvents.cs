using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>Encodes events, a large one only once for as long as any stream holds it: watchers that read history at different moments would
/// each get a copy. Thread-safe.</summary>
internal sealed class SharedEvents
{
    private const int LargeBytes = 64 * 1024, MaxRemembered = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<(Revision, bool HasPrevious), WeakReference<byte[]>> _large = [];

    /// <summary>See <see cref="EventEncoding.Encode"/>.</summary>
    public byte[] Encode(bool isDelete, ReadOnlySpan<byte> record, Revision revision, ReadOnlySpan<byte> previous)
    {
        if (record.Length + previous.Length < LargeBytes)
            return EventEncoding.Encode(isDelete, record, revision.Main, previous);
        lock (_lock)
        {
            if (_large.TryGetValue((revision, !previous.IsEmpty), out WeakReference<byte[]>? known) && known.TryGetTarget(out byte[]? shared))
                return shared;
            if (_large.Count == MaxRemembered)
                _large.Clear();
            byte[] encoded = EventEncoding.Encode(isDelete, record, revision.Main, previous);
            _large[(revision, !previous.IsEmpty)] = new WeakReference<byte[]>(encoded);
            return encoded;
        }
    }
}
