using Etcd.Protocol.Wire;

namespace Etcd.Proxy.Calls;

/// <summary><c>--experimental-serializable-ordering</c>: no caller is shown an older state of the store than one that was shown before.</summary>
internal sealed class RevisionFloor
{
    private const int HeaderField = 1, RevisionField = 3;

    private long _highest;

    /// <param name="response">Of any call that reads or writes keys.</param>
    /// <returns>False if the answer is older than another one before.</returns>
    public bool Accept(ReadOnlyMemory<byte> response)
    {
        long revision = RevisionOf(response.Span), highest = Volatile.Read(ref _highest);
        while (revision > highest)
        {
            long found = Interlocked.CompareExchange(ref _highest, revision, highest);
            if (found == highest)
                return true;
            highest = found;
        }
        return revision == highest;
    }

    private static long RevisionOf(ReadOnlySpan<byte> response)
    {
        var reader = new WireReader(response);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field != HeaderField)
            {
                reader.Skip(type);
                continue;
            }
            var header = new WireReader(reader.ReadBytes(type));
            while (header.TryReadTag(out field, out type))
            {
                if (field == RevisionField)
                    return (long)header.ReadVarint(type);
                header.Skip(type);
            }
        }
        return 0;
    }
}
