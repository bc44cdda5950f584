using System.IO.Pipelines;

namespace Etcd.Tls.Listening;

/// <summary>A connection whose handshake is done: plaintext, and what is known of the other side.</summary>
internal abstract class SecuredConnection : IAsyncDisposable
{
    public abstract IDuplexPipe Plaintext { get; }

    public abstract TlsFeatures Features { get; }

    /// <summary>Tells the other side that the connection ends (<c>close_notify</c>), and frees everything.</summary>
    public abstract ValueTask DisposeAsync();
}

/// <summary>How a handshake ended: a connection, or why there is none.</summary>
/// <param name="ServerName">The host that the client asked for; empty if unknown.</param>
internal readonly record struct HandshakeResult(SecuredConnection? Connection, TlsRefusal? Refusal, string ServerName)
{
    /// <summary>The rejected caller gets no alert, so it learns of the rejection only when the connection closes.</summary>
    public bool SendsNoAlert { get; init; }
}

/// <summary>Makes the handshake of a listener; one per library that can.</summary>
internal interface IHandshake
{
    /// <summary>Shakes hands over <paramref name="transport"/>.</summary>
    /// <param name="speaksHttp2">Whether HTTP/2 may be agreed on.</param>
    /// <param name="cancellationToken">The time limit.</param>
    /// <exception cref="OperationCanceledException">Out of time.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    ValueTask<HandshakeResult> RunAsync(IDuplexPipe transport, PipeOptions inputOptions, FirstBytes first, bool speaksHttp2, CancellationToken cancellationToken);
}
