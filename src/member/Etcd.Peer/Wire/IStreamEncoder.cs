using System.Buffers;
using Etcd.Protocol.Raft;

namespace Etcd.Peer.Wire;

/// <summary>Writes the messages of one stream; one for each connection, because the encoding may depend on earlier messages.</summary>
internal interface IStreamEncoder
{
    /// <returns>Bytes written.</returns>
    int Encode(Message message, IBufferWriter<byte> output);
}

/// <summary>Reads what an <see cref="IStreamEncoder"/> wrote.</summary>
internal interface IStreamDecoder
{
    /// <summary>Reads the next message; link heartbeats too.</summary>
    /// <returns>Null at the end of the stream.</returns>
    /// <exception cref="PeerProtocolException">Not a message, or the stream ends inside one.</exception>
    /// <exception cref="Etcd.Protocol.Wire.WireFormatException">The bytes are not a message.</exception>
    ValueTask<ReceivedMessage?> ReadAsync(CancellationToken cancellationToken);
}

/// <param name="Bytes">On the wire.</param>
internal readonly record struct ReceivedMessage(Message Message, long Bytes);
