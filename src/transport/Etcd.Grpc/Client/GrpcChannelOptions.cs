using System.Net;
using System.Net.Security;
using Grpc.Core.Interceptors;
using Net = Grpc.Net.Client;

namespace Etcd.Grpc.Client;

/// <summary>How a <see cref="GrpcChannel"/> connects.</summary>
public sealed record GrpcChannelOptions
{
    /// <summary>Receive limit that grpc-go clients of etcd have: practically none.</summary>
    public const int DefaultMaxReceiveBytes = 0x7fff_ffc6; // One less than the longest array.

    /// <summary>No limit of the client's own: servers decide what is too large for them.</summary>
    public const int DefaultMaxSendBytes = int.MaxValue;

    /// <summary>TLS settings; null speaks HTTP/2 in clear text with prior knowledge.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Brings <see cref="Tls"/> up to date before each handshake: certificates may have been replaced.</summary>
    public Action<SslClientAuthenticationOptions>? RefreshTls { get; init; }

    /// <summary>Chooses an HTTP proxy to tunnel through; null: connections are direct.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>Time for one attempt to connect, TLS handshake included; zero: no limit.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>A connection counts only once the server has responded on it, because the kernel also accepts for a frozen process.
    /// For callers that can then try another server.</summary>
    public bool WaitsForServer { get; init; }

    /// <summary>Silence after which a connection with open calls is pinged; null or zero: never. At least 10 s, because servers cut off faster ones.</summary>
    public TimeSpan? KeepAliveTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time a ping may stay unanswered before the connection counts as dead; at least 1 s.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Ping connections without open calls, too; servers may cut such a client off.</summary>
    public bool PingsWhenIdle { get; init; }

    /// <summary>Most bytes of one message sent.</summary>
    public int MaxSendBytes { get; init; } = DefaultMaxSendBytes;

    /// <summary>Most bytes of one message received, after decompression too.</summary>
    public int MaxReceiveBytes { get; init; } = DefaultMaxReceiveBytes;

    /// <summary>What every call passes on its way, the first one first: for headers, measurements and traces of the user's own.</summary>
    public IReadOnlyList<Interceptor> Interceptors { get; init; } = [];

    /// <summary>Last changes to the options of the channel underneath. Its <c>HttpHandler</c> connects and may be wrapped.</summary>
    public Action<Net.GrpcChannelOptions>? Configure { get; init; }
}
