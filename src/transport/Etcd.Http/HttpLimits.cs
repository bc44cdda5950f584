using Etcd.Foundation.Memory;

namespace Etcd.Http;

/// <summary>Limits of the listeners, and of what one client may use.</summary>
public sealed record HttpLimits
{
    /// <summary>Limits connections, their calls and their buffers; without it only the process's file descriptors do, as in etcd.</summary>
    public MemoryAccountant Memory { get; init; } = new();

    /// <summary>Streams open at a time on an HTTP/2 connection; more are refused, which tells the client to try again.</summary>
    public int MaxConcurrentStreams { get; init; } = int.MaxValue;

    /// <summary>Bytes that a client may send on an HTTP/2 stream before its reader looks at them; on all streams of a connection, four times as much.</summary>
    public int StreamWindowBytes { get; init; } = 1024 * 1024;

    /// <summary>Bytes of one request's headers, counted as RFC 9113 §10.5.1 does: 32 more per field.</summary>
    public int MaxHeaderBytes { get; init; } = 64 * 1024;

    /// <summary>Time for a new connection to send its first bytes, and for each request to send its headers.</summary>
    public TimeSpan HeaderTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time for the client to read what is left when an HTTP/2 connection ends.</summary>
    public TimeSpan FarewellTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Idle time after which the server pings an HTTP/2 client; infinite for never.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Longest wait for the answer to that ping.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>HTTP/2 clients that ping more often are disconnected; zero allows any pace.</summary>
    public TimeSpan MinPingInterval { get; init; }
}
