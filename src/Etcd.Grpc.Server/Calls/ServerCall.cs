using System.Buffers;
using Etcd.Foundation.Threading;
using Etcd.Http;
using Google.Protobuf;

namespace Etcd.Grpc.Server;

/// <summary>One call as its handler sees it. One reader and one writer may use it at the same time.</summary>
/// <remarks>Not tied to HTTP, so that a gateway can call the same handlers. Instances are reused: nothing of a call may be
/// touched after its handler returned.</remarks>
public abstract class ServerCall
{
    /// <summary>The request message last read, not decompressed twice and not copied: valid until the next
    /// <see cref="ReadAsync"/> or the end of the call.</summary>
    public abstract ReadOnlyMemory<byte> Message { get; }

    /// <summary>The caller, as far as the transport knows it.</summary>
    public abstract ClientConnection Connection { get; }

    /// <summary>Fires when the client is gone, its deadline has passed or the call was aborted.</summary>
    public abstract CancellationToken CancellationToken { get; }

    /// <summary>The method that was called.</summary>
    public abstract ServerMethod Method { get; }

    /// <summary>Set by the gate: the stream must end when the cluster has no leader.</summary>
    public bool RequiresLeader { get; set; }

    /// <summary>Set by a handler that refuses the call before its first message: when the client may try again. Zero says nothing.</summary>
    public TimeSpan RetryAfter { get; set; }

    /// <summary>Set by the handler of a stream: it flushes after a kilobyte at most, so a long message needs no large buffer.</summary>
    public bool FlushesSmallParts { get; set; }

    /// <summary>Bytes of the response messages that have been begun.</summary>
    public long ResponseBytes { get; protected set; }

    /// <summary>What a large request holds of the line in which it waited, until the handler returns or disposes of it.</summary>
    public virtual MemoryTurn RequestTurn => MemoryTurn.None;

    /// <summary>How many times its size a response takes in memory while it is sent.</summary>
    public virtual int ResponseCopies => 1;

    /// <summary>First value of a request header; null if absent.</summary>
    /// <param name="name">Lower case.</param>
    public abstract string? GetHeader(string name);

    /// <summary>Waits for the next request message.</summary>
    /// <returns>False when the client has sent its last one.</returns>
    /// <exception cref="RpcException">The client's bytes are not gRPC messages.</exception>
    public abstract ValueTask<bool> ReadAsync();

    /// <summary>Begins a response message of exactly <paramref name="messageBytes"/> bytes, which the caller then writes.
    /// Nothing is sent before <see cref="FlushAsync"/> or the end of the call.</summary>
    public abstract IBufferWriter<byte> StartMessage(int messageBytes);

    /// <summary>Sends what was written and waits while the client is slower than we are.</summary>
    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    public abstract ValueTask FlushAsync();

    /// <summary>Ends a streaming call from outside: its token fires, and the client gets this status and not the one that
    /// the handler returns. Thread-safe; does nothing for a unary call or one that has ended.</summary>
    public abstract void Abort(GrpcStatus status);

    /// <summary>Drops what the client has not read, and ends a flush that waits for it. Callable from any thread while the handler runs.</summary>
    public virtual void CutOff()
    {
    }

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
