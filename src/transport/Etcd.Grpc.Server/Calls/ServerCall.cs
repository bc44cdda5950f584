using System.Buffers;
using Google.Protobuf;

namespace Etcd.Grpc.Server;

/// <summary>One call as its handler sees it. One reader and one writer may use it at the same time.</summary>
/// <remarks>Not tied to HTTP, so that a gateway can call the same handlers. Instances are reused: nothing of a call may be
/// touched after its handler returned.</remarks>
public abstract class ServerCall : Call
{
    /// <summary>The method that was called.</summary>
    public abstract ServerMethod Method { get; }

    /// <summary>Set by the gate: the stream must end when the cluster has no leader.</summary>
    public bool RequiresLeader { get; set; }

    /// <summary>Set by the handler: it flushes after a kilobyte at most, so a long message needs no large buffer.</summary>
    public bool FlushesSmallParts { get; set; }

    public override string Route => Method.Path;

    public override bool IsLasting => Method.IsStreaming || Memory.IsParked;

    // Compat: Go's JSON gateway calls with the server's own certificate, which must not name a user (docs/formats/peer.md#common-name-as-user).
    public override Credentials Accepts =>
        GetHeader("grpcgateway-accept") is null ? Credentials.Token | Credentials.Certificate : Credentials.Token;

    /// <summary>Without it, the call's end is not counted either.</summary>
    public override void Start()
    {
        base.Start();
        Metrics?.Started.Increment();
    }

    /// <summary>Waits for the next request message.</summary>
    /// <returns>False when the client has sent its last one.</returns>
    /// <exception cref="RpcException">The client's bytes are not gRPC messages.</exception>
    public abstract ValueTask<bool> ReadAsync();

    /// <summary>Begins a response message of exactly <paramref name="messageBytes"/> bytes, which the caller then writes.
    /// Nothing is sent before <see cref="Call.FlushAsync"/> or the end of the call.</summary>
    public abstract IBufferWriter<byte> StartMessage(int messageBytes);

    /// <summary>Whether the transport keeps a message in memory until it is whole, unless it gets a <see cref="Preview"/>.</summary>
    public virtual bool WantsPreview => false;

    /// <summary>Shows the transport the rest of the message that was just begun, so that it can send the message in parts.</summary>
    /// <param name="writeRest">Writes the same bytes that the handler will write afterwards.</param>
    public virtual void Preview(Action<IBufferWriter<byte>> writeRest)
    {
    }

    /// <summary>Ends a streaming call from outside: its token fires, and the client gets this status and not the one that
    /// the handler returns. Thread-safe; does nothing for a unary call or one that has ended.</summary>
    public abstract void Abort(GrpcStatus status);

    /// <summary>Writes one response message.</summary>
    public void WriteMessage(IMessage message) => message.WriteTo(StartMessage(message.CalculateSize()));

    /// <summary>Parses the request message.</summary>
    /// <exception cref="RpcException">The message is not valid protobuf: INTERNAL, as grpc-go answers.</exception>
    public TMessage Parse<TMessage>(MessageParser<TMessage> parser)
        where TMessage : IMessage<TMessage>
    {
        try
        {
            return parser.ParseFrom(Message.Span);
        }
        catch (InvalidProtocolBufferException problem)
        {
            throw new RpcException(CallStatus.BadRequestMessage(problem.Message), problem);
        }
    }
}
