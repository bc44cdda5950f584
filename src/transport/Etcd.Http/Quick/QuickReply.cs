using System.Buffers;

namespace Etcd.Http;

/// <summary>Where the answer to a <see cref="QuickRequest"/> goes: first its head, then the body, if there is one.</summary>
public abstract class QuickReply(ClientConnection connection) : IBufferWriter<byte>
{
    public ClientConnection Connection => connection;

    /// <param name="numbers">One for each of the head's varying headers.</param>
    public abstract void Begin(QuickHead head, params ReadOnlySpan<ulong> numbers);

    public abstract Memory<byte> GetMemory(int sizeHint = 0);

    public abstract Span<byte> GetSpan(int sizeHint = 0);

    public abstract void Advance(int count);
}
