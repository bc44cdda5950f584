namespace Etcd.Grpc.Server;

/// <summary>Which sides of a call send more than one message.</summary>
public enum MethodKind
{
    Unary,
    ClientStreaming,
    ServerStreaming,
    BidiStreaming,
}

/// <summary>Answers one call. Each service lists its methods and their handlers in a property <c>Methods</c>.</summary>
/// <param name="call">Valid until the returned task ends. For a method whose client sends one message, that message has
/// been read already and is in <see cref="Call.Message"/>.</param>
/// <returns>How the call ends. A handler may as well throw <see cref="RpcException"/> or
/// <see cref="Etcd.Protocol.Errors.EtcdException"/>; returning is cheaper.</returns>
public delegate ValueTask<GrpcStatus> GrpcHandler(ServerCall call);

/// <summary>Judges a call by its request message, which may be anything.</summary>
public delegate bool RequestTest(ReadOnlySpan<byte> message);

/// <summary>One method of a service and its handler.</summary>
/// <param name="Service">Full name, e.g. <c>etcdserverpb.KV</c>.</param>
/// <param name="Name">E.g. <c>Put</c>.</param>
public sealed record ServerMethod(string Service, string Name, MethodKind Kind, GrpcHandler Handler)
{
    /// <summary>The <c>:path</c> of its calls.</summary>
    public string Path { get; } = $"/{Service}/{Name}";

    /// <summary>Whether a call with this request message does little before it first waits; then it begins on the thread that reads the
    /// connection. Null: none of them does.</summary>
    public RequestTest? IsQuick { get; init; }

    /// <summary>A stream that ends when its response is sent, unlike a watch. A server that stops lets it finish.</summary>
    public bool EndsByItself { get; init; }

    /// <summary>A stream that renews leases, of which each connection may always have one.</summary>
    public bool RenewsLeases { get; init; }

    /// <summary>Whether either side may send more than one message, so that a call may live long.</summary>
    public bool IsStreaming => Kind != MethodKind.Unary;

    /// <summary>Whether the client sends exactly one message.</summary>
    public bool HasSingleRequest => Kind is MethodKind.Unary or MethodKind.ServerStreaming;

    /// <summary>The <c>grpc_type</c> label of its metrics.</summary>
    public string KindLabel => Kind switch
    {
        MethodKind.Unary => "unary",
        MethodKind.ClientStreaming => "client_stream",
        MethodKind.ServerStreaming => "server_stream",
        _ => "bidi_stream",
    };
}
