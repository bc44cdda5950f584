using System.Buffers;
using Core = Grpc.Core;
using Google.Protobuf;

namespace Etcd.Grpc.Client;

/// <summary>One remote procedure as a caller needs it: where it is and how to read its answers.</summary>
/// <param name="Path"><c>/package.Service/Method</c>, e.g. <c>/etcdserverpb.KV/Range</c>.</param>
/// <param name="Responses">Parses one response message.</param>
public sealed record GrpcMethod<TRequest, TResponse>(string Path, MessageParser<TResponse> Responses)
    where TRequest : IMessage
    where TResponse : class, IMessage<TResponse>
{
    private Core.Method<IMessage, TResponse>? _unary;
    private Core.Method<IMessage, TResponse>? _stream;

    internal Core.Method<IMessage, TResponse> Unary => _unary ??= Create(Core.MethodType.Unary);

    /// <summary>Streams of one direction are streams of both directions on the wire.</summary>
    internal Core.Method<IMessage, TResponse> Stream => _stream ??= Create(Core.MethodType.DuplexStreaming);

    private Core.Method<IMessage, TResponse> Create(Core.MethodType type)
    {
        int slash = Path.LastIndexOf('/');
        return new Core.Method<IMessage, TResponse>(
            type, Path[1..slash], Path[(slash + 1)..], MessageMarshaller.Requests, Core.Marshallers.Create(MessageMarshaller.Write, Read));
    }

    private TResponse Read(Core.DeserializationContext context) => typeof(TResponse) == typeof(RawMessage)
        ? (TResponse)(object)new RawMessage(context.PayloadAsNewBuffer())
        : Responses.ParseFrom(context.PayloadAsReadOnlySequence());
}

/// <summary>Messages to be sent, each written once into the transport's buffer.</summary>
internal static class MessageMarshaller
{
    public static readonly Core.Marshaller<IMessage> Requests = Core.Marshallers.Create<IMessage>(
        Write, static _ => throw new NotSupportedException("a client reads no requests"));

    public static void Write(IMessage message, Core.SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        IBufferWriter<byte> output = context.GetBufferWriter();
        if (message is RawMessage raw)
            output.Write(raw.Bytes.Span);
        else
            message.WriteTo(output);
        context.Complete();
    }
}
