using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;

namespace Etcd.Archive.Forks;

/// <summary>Writes and verifies the objects that stop a replaced cluster (docs/formats/archive.md#the-fence).</summary>
public static class Fences
{
    private const int MostBytes = 64 << 10, MostIdCharacters = 32;

    /// <summary>Fences the cluster of one timeline. An earlier fence is replaced, because that cluster may have lifted it.</summary>
    /// <param name="id">New for each restore: up to 32 hex digits.</param>
    /// <param name="successor">Names the restored cluster to the fenced one's operator.</param>
    /// <exception cref="ArchiveException">The fence is not in the archive.</exception>
    /// <exception cref="KeyException">The keys do not open the timeline's last segment.</exception>
    public static async Task WriteAsync(Timeline timeline, string id, string successor, Keyring keys, CancellationToken cancellationToken)
    {
        (IObjectStore store, string name) = (timeline.Reader.Store, timeline.Reader.Names.Fence);
        DataKey? key = await OpenLastKeyAsync(timeline, keys, cancellationToken);
        var fence = new Fence(Fence.OwnVersion, timeline.Name, id, successor);
        var objects = new ObjectWriter(store);
        if (await TryCreateAsync())
            return;
        await store.DeleteAsync([name], cancellationToken);
        if (!await TryCreateAsync())
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"{store.Url.TrimEnd('/')}/{name} could not be replaced", "check that no other restore is running");
        }

        async Task<bool> TryCreateAsync() => (await objects.CreateAsync(name, fence, payload: default, key, cancellationToken)).IsCreated;
    }

    /// <summary>Finds the fences that name a cluster id, in all timelines. It needs no key, so they may be forged.</summary>
    /// <exception cref="ArchiveException">The store fails.</exception>
    public static async Task<IReadOnlyList<Fence>> FindAsync(IObjectStore store, ulong clusterId, CancellationToken cancellationToken)
    {
        List<Fence> found = [];
        foreach (int number in await TimelineReader.ListTimelinesAsync(store, cancellationToken))
        {
            string name = new ObjectNames(number).Fence;
            try
            {
                if (await store.ReadAsync(name, MostBytes, cancellationToken) is { } content)
                    found.Add(ArchiveObject.Check<Fence>(store, name, content).Header);
            }
            catch (ArchiveException invalid) when (invalid.Error != ArchiveError.Unavailable)
            {
                // It names no cluster. The one that writes this timeline reports it.
            }
        }
        return found.FindAll(fence => fence.Timeline.ClusterId == clusterId);
    }

    /// <summary>Reads the fence of one timeline's folder. It may ask the key's source, which blocks.</summary>
    /// <param name="own">The caller's timelines of that number.</param>
    /// <param name="keys">Unless it is empty, only a fence that it opens counts.</param>
    /// <returns>Null if there is no such object.</returns>
    /// <exception cref="ArchiveException">The store fails, or the object is not a valid fence for the caller.</exception>
    /// <exception cref="KeyException">The keys do not open it.</exception>
    public static async Task<Fence?> ReadAsync(
        TimelineReader reader, IEnumerable<TimelineName> own, Keyring keys, CancellationToken cancellationToken)
    {
        (IObjectStore store, string name) = (reader.Store, reader.Names.Fence);
        if (await store.ReadAsync(name, MostBytes, cancellationToken) is not { } content)
            return null;
        WholeObject<Fence> stored = ArchiveObject.Check<Fence>(store, name, content);
        Fence fence = stored.Header;
        if (fence.Version != Fence.OwnVersion || stored.PayloadBytes != 0
            || fence.Id.Length is 0 or > MostIdCharacters || !fence.Id.All(char.IsAsciiHexDigitLower))
        {
            throw ArchiveException.Damaged(store, name, $"is not a fence of version {Fence.OwnVersion}");
        }
        if (!own.Contains(fence.Timeline))
            throw reader.Foreign(name);
        if (stored.Context is null && !keys.IsEmpty)
            throw ArchiveException.Damaged(store, name, "is not encrypted, so it may be forged");
        byte[] payload = [];
        reader.Unpack(name, stored, keys, ref payload); // The header is the context of the encryption, so this verifies the header.
        return fence;
    }

    /// <summary>Opens the data key of the last segment. The old cluster can open that key too, even if the restored cluster has another
    /// key for daily use.</summary>
    private static async Task<DataKey?> OpenLastKeyAsync(Timeline timeline, Keyring keys, CancellationToken cancellationToken)
    {
        if (timeline.Head.EncryptedSince is null)
            return null;
        (IObjectStore store, string name) = (timeline.Reader.Store, timeline.Reader.Names.Segment(timeline.Head.Sequence));
        WholeObject<SegmentHeader> last = await ArchiveObject.ReadAsync<SegmentHeader>(store, name, cancellationToken);
        return EncryptedDocument.HeaderIn(last.Stored.Span) is { } envelope
            ? keys.Open(envelope, name, cancellationToken)
            : throw ArchiveException.Damaged(store, name, "has no data key");
    }
}
