using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Etcd.Tls.Listening;

/// <summary>What the first bytes of a connection say about it.</summary>
/// <param name="IsTls">It begins like a TLS handshake.</param>
/// <param name="ClientVersion">The version of the client's hello; 0 if it was not there yet. TLS 1.3 calls itself 1.2 here.</param>
internal readonly record struct FirstBytes(bool IsTls, int ClientVersion)
{
    private const byte HandshakeRecord = 0x16;

    // type(1) version(2) length(2) | hello(1) length(3) version(2)
    private const int VersionOffset = 9;

    /// <summary>Looks, and leaves the bytes where they are.</summary>
    /// <returns>Null if the connection ended without a byte.</returns>
    /// <exception cref="OperationCanceledException">Nothing came in time.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public static async ValueTask<FirstBytes?> PeekAsync(PipeReader input, CancellationToken cancellationToken)
    {
        ReadResult read = await input.ReadAsync(cancellationToken);
        FirstBytes? first = read.Buffer.IsEmpty ? null : Of(read.Buffer);
        input.AdvanceTo(read.Buffer.Start);
        return first;
    }

    private static FirstBytes Of(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> start = stackalloc byte[VersionOffset + sizeof(ushort)];
        int length = (int)Math.Min(buffer.Length, start.Length);
        buffer.Slice(0, length).CopyTo(start);
        return new FirstBytes(start[0] == HandshakeRecord, length < start.Length ? 0 : BinaryPrimitives.ReadUInt16BigEndian(start[VersionOffset..]));
    }
}
