using System.Buffers;

namespace Etcd.Http;

/// <summary>A writer that counts its bytes and discards them. It finds the length of a message without holding the message.</summary>
public sealed class ByteCounter : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _scratch = new();

    public long Count { get; private set; }

    public void Advance(int count) => Count += count;

    public Memory<byte> GetMemory(int sizeHint = 0) => _scratch.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _scratch.GetSpan(sizeHint);
}
