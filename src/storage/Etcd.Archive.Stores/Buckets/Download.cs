using System.Net.Http.Headers;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>The body of a response. It keeps what has arrived, so that the next attempt asks only for the rest.</summary>
/// <remarks>Each attempt has its own buffer, because one that has timed out may still be reading.</remarks>
/// <param name="maxBytes">Of a larger body, only the start is read.</param>
internal sealed class Download(int maxBytes)
{
    private const int FirstGuessBytes = 64 * 1024;

    private readonly Lock _lock = new();

    /// <summary>The longest start of the body that any attempt has got.</summary>
    public ReadOnlyMemory<byte> Received
    {
        get
        {
            lock (_lock)
                return field;
        }

        private set
        {
            lock (_lock)
                field = value.Length > field.Length ? value : field;
        }
    }

    /// <summary>The first byte to ask for.</summary>
    public int First => Math.Min(Received.Length, Last);

    /// <summary>The last byte to ask for.</summary>
    public int Last => Math.Max(maxBytes - 1, 0);

    /// <param name="length">Of this response. Zero or less if it is unknown: a proxy in between may drop it.</param>
    /// <param name="range">Null if the server has ignored the requested range, and sends the whole object.</param>
    public async Task<byte[]> ReadAsync(Stream stream, long length, ContentRangeHeaderValue? range, CancellationToken limit)
    {
        ReadOnlyMemory<byte> earlier = Received;
        if (range?.From > earlier.Length)
            throw new HttpRequestException(HttpRequestError.InvalidResponse, "the response begins after the requested range");
        int read = (int)(range?.From ?? 0);
        bool hasLength = length > 0;
        byte[] body = GC.AllocateUninitializedArray<byte>((int)Math.Min(read + (hasLength ? length : FirstGuessBytes), maxBytes));
        earlier[..read].CopyTo(body);
        while (read < body.Length)
        {
            int count = await stream.ReadAtLeastAsync(body.AsMemory(read), 1, throwOnEndOfStream: hasLength, limit).ConfigureAwait(false);
            if (count == 0)
                return body[..read];
            read += count;
            Received = body.AsMemory(0, read);
            if (!hasLength && read == body.Length)
                Array.Resize(ref body, (int)Math.Min(2L * read, maxBytes));
        }
        return body;
    }
}
