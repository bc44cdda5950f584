namespace Etcd.Grpc.Client;

/// <summary>Options of a single call.</summary>
public sealed record CallOptions
{
    public static CallOptions Default { get; } = new();

    /// <summary>Headers sent with the request, besides gRPC's own.</summary>
    public Metadata? Metadata { get; init; }

    /// <summary>Time until the call fails with <c>DeadlineExceeded</c>; it also travels as <c>grpc-timeout</c>. Null: no limit.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Time until a stream has a connection; null: as long as the caller waits. Once open, it may last.</summary>
    public TimeSpan? OpeningTimeout { get; init; }

    /// <summary>Repeating the call does no harm, so a server's <c>Unavailable</c> may be answered by trying again elsewhere.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Takes a large response of a unary call while it arrives, as several encoded messages with some of its fields each. The call
    /// returns the last of them, and throws what this throws. The bytes are valid until this returns, and the server waits meanwhile.
    /// </summary>
    public Action<ReadOnlyMemory<byte>>? TakePart { get; init; }

    /// <summary>Send the request gzip-compressed.</summary>
    public bool Compress { get; init; }
}
