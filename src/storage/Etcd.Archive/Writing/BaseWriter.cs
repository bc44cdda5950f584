using System.Text;
using Etcd.Archive.Format;
using Etcd.Encryption;

namespace Etcd.Archive.Writing;

/// <summary>Stores one base: its parts, and last the object that names them. Without that object the parts count for nothing.</summary>
/// <param name="partBytes">Uncompressed.</param>
/// <param name="key">Encrypts the parts. The list of their hashes stays readable, so that they can be checked without a key.</param>
public sealed class BaseWriter(ObjectWriter writer, BaseHeader header, int partBytes, DataKey? key = null)
{
    private readonly ObjectNames _names = new(header.Anchor.Timeline.Number);
    private readonly StringBuilder _hashes = new();
    private readonly byte[] _part = GC.AllocateUninitializedArray<byte>((int)Math.Min(partBytes, header.DatabaseBytes + header.V2Bytes));
    private int _used, _parts;

    /// <summary>The last request was sent. Even if it has failed, the base may appear, and must then have its parts.</summary>
    public bool MayBeComplete { get; private set; }

    /// <summary>First all bytes of the database, then those of the v2 document.</summary>
    public async Task AppendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            int taken = Math.Min(bytes.Length, _part.Length - _used);
            bytes[..taken].CopyTo(_part.AsMemory(_used));
            bytes = bytes[taken..];
            _used += taken;
            if (_used == _part.Length)
                await WritePartAsync(cancellationToken);
        }
    }

    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        if (_used > 0)
            await WritePartAsync(cancellationToken);
        MayBeComplete = true;
        await writer.CreateAsync(_names.Base(header.Name), header, Encoding.ASCII.GetBytes(_hashes.ToString()), cancellationToken);
    }

    // The names are this attempt's own. One is taken only if the store repeated a request whose response it had lost.
    private async Task WritePartAsync(CancellationToken cancellationToken)
    {
        (Hashed<PartHeader> part, _) = await writer.CreateAsync(
            _names.Part(header.Name, _parts), new PartHeader(header.Name, _parts), _part.AsMemory(0, _used), key, cancellationToken);
        _hashes.Append(part.Hash);
        (_parts, _used) = (_parts + 1, 0);
    }
}
