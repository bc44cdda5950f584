using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Grpc.Client;

/// <summary>An encoded message, for proxies that pass messages on without decoding them.</summary>
/// <remarks>Usable like every message, but neither encoded nor decoded: <see cref="GrpcChannel"/> copies its bytes.</remarks>
public sealed class RawMessage(ReadOnlyMemory<byte> bytes) : IMessage<RawMessage>
{
    private static readonly MessageParser<RawMessage> s_parser = new(static () => new RawMessage(default));

    /// <summary>The encoded message, without gRPC's prefix.</summary>
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    MessageDescriptor IMessage.Descriptor => throw new NotSupportedException("a raw message has no description");

    /// <summary>A procedure whose requests and responses stay as they are.</summary>
    /// <param name="path">As in <see cref="GrpcMethod{TRequest,TResponse}"/>.</param>
    public static GrpcMethod<RawMessage, RawMessage> Method(string path) => new(path, s_parser);

    public int CalculateSize() => Bytes.Length;

    public void WriteTo(CodedOutputStream output) => throw new NotSupportedException("a raw message is copied, not written");

    public void MergeFrom(RawMessage message) => throw new NotSupportedException("raw messages cannot be merged");

    public void MergeFrom(CodedInputStream input) => throw new NotSupportedException("a raw message is not parsed");

    public RawMessage Clone() => this; // Nothing in it changes.

    public bool Equals(RawMessage? other) => other is not null && Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override bool Equals(object? obj) => Equals(obj as RawMessage);

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }
}
