using System.Globalization;
using System.Text;
using System.Text.Json;
using ZstdSharp;

namespace Etcd.Archive.Format;

/// <summary>Compresses, frames and stores objects, one at a time, in a buffer that it reuses.</summary>
public sealed class ObjectWriter(IObjectStore store) : IDisposable
{
    /// <summary>The archive may cost little of a member's processor time.</summary>
    private const int FastestLevel = 1;

    private readonly Compressor _compressor = new(FastestLevel);
    private byte[] _buffer = [];

    /// <summary>Of the objects that were created. Any thread.</summary>
    public long WrittenBytes { get; private set; }

    /// <returns>The object, and false if its name is taken.</returns>
    public async Task<(Hashed<T> Object, bool IsCreated)> CreateAsync<T>(
        string name, T header, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
        where T : IHeader<T>
    {
        ReadOnlyMemory<byte> content = Frame(header, payload.Span, out string hash);
        // After a failure the store may still be reading the buffer.
        (byte[] lent, _buffer) = (_buffer, []);
        bool isCreated = await store.CreateAsync(name, content, cancellationToken);
        _buffer = lent;
        WrittenBytes += isCreated ? content.Length : 0;
        return (new Hashed<T>(header, hash), isCreated);
    }

    public void Dispose() => _compressor.Dispose();

    private ReadOnlyMemory<byte> Frame<T>(T header, ReadOnlySpan<byte> payload, out string hash)
        where T : IHeader<T>
    {
        const int PayloadStart = ArchiveObject.MostHeaderBytes;
        int needed = PayloadStart + Compressor.GetCompressBound(payload.Length);
        if (_buffer.Length < needed)
            _buffer = GC.AllocateUninitializedArray<byte>(needed + (needed / 8));
        int compressed = _compressor.Wrap(payload, _buffer.AsSpan(PayloadStart));
        string payloadHash = ArchiveObject.HashOf(_buffer.AsSpan(PayloadStart, compressed));
        string json = JsonSerializer.Serialize(header, T.Json);
        string hashed = string.Create(CultureInfo.InvariantCulture, $"{payloadHash} {payload.Length}\n{json}\n");
        hash = ArchiveObject.HashOf(Encoding.UTF8.GetBytes(hashed));
        byte[] lines = Encoding.UTF8.GetBytes($"{ArchiveObject.Magic} {ArchiveObject.Version} {hash} {hashed}");
        lines.CopyTo(_buffer, PayloadStart - lines.Length);
        return _buffer.AsMemory(PayloadStart - lines.Length, lines.Length + compressed);
    }
}
