using Etcd.Foundation.Memory;
using Etcd.Http;
using Etcd.Networking.Sockets;

namespace Etcd.Grpc.Server;

/// <summary>Limits of the gRPC and HTTP listeners. Defaults are etcd's where etcd has one.</summary>
/// <remarks>Flags put their values here directly (<c>ServerOptions.Grpc</c> of Etcd.Hosting).</remarks>
public sealed record GrpcServerOptions
{
    /// <summary>What gRPC's own part of a message may add to <c>--max-request-bytes</c>.</summary>
    public const int MessageSlackBytes = 512 * 1024;

    /// <summary>Most bytes of one request message: <c>--max-request-bytes</c> and <see cref="MessageSlackBytes"/>.</summary>
    public int MaxReceiveMessageBytes { get; set; } = 1_572_864 + MessageSlackBytes;

    /// <summary><c>--max-concurrent-streams</c>; values above 2^31−1 count as that.</summary>
    public uint MaxConcurrentStreams { get; set; } = uint.MaxValue;

    /// <summary><c>--grpc-keepalive-min-time</c>: clients that ping more often are disconnected. Zero allows any pace.</summary>
    public TimeSpan KeepAliveMinTime { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary><c>--grpc-keepalive-interval</c>: idle time after which the server pings. Zero switches it off.</summary>
    public TimeSpan KeepAliveInterval { get; set; } = TimeSpan.FromHours(2);

    /// <summary><c>--grpc-keepalive-timeout</c>: wait for the answer to that ping. Zero switches the pings off.</summary>
    public TimeSpan KeepAliveTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>Time for a new connection to send its first bytes, and for each request to send its headers.</summary>
    public TimeSpan HeaderTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Most bytes of all headers of one request, a token among them. Go allows 16 MiB over gRPC and 1 MiB over HTTP; no client
    /// needs that, and each byte is held before the client has authenticated itself.</summary>
    public int MaxHeaderBytes { get; init; } = 64 * 1024;

    /// <inheritdoc cref="HttpLimits.Memory"/>
    public MemoryAccountant Memory { get; init; } = new();

    /// <summary>Has the addresses of the listeners; null if they were not taken in advance.</summary>
    public ListenSockets? Sockets { get; init; }

    /// <summary>Is told of every call. The host adds its metrics and its log to the listeners.</summary>
    public CallRecorder Recorder { get; init; } = new();

    /// <summary>Is told of an invariant that has failed in a handler, after the call has been logged.</summary>
    public Action<Foundation.InvariantException>? InvariantFailed { get; init; }

    /// <summary>Unary calls that take longer are logged; zero is never.</summary>
    public TimeSpan SlowCall { get; set; }

    internal HttpLimits HttpLimits => new()
    {
        Memory = Memory,
        MaxConcurrentStreams = (int)Math.Min(MaxConcurrentStreams, int.MaxValue),
        MaxHeaderBytes = MaxHeaderBytes,
        StreamWindowBytes = Memory.RequestWindowBytes,
        HeaderTimeout = HeaderTimeout,
        KeepAliveInterval = KeepAliveInterval > TimeSpan.Zero && KeepAliveTimeout > TimeSpan.Zero ? KeepAliveInterval : Timeout.InfiniteTimeSpan,
        KeepAliveTimeout = KeepAliveTimeout,
        MinPingInterval = KeepAliveMinTime,
    };
}
