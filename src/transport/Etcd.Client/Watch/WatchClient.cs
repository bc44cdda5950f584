using System.Runtime.CompilerServices;
using Etcd.Client.Connections;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Reports changes of keys.</summary>
public sealed class WatchClient
{
    private readonly IConnection _connection;
    private readonly Lock _lock = new();
    private SharedWatchStream? _shared;

    internal WatchClient(IConnection connection) => _connection = connection;

    /// <summary>A watch that can also be asked for its progress. Nothing is sent before the first read.</summary>
    /// <remarks>It has a gRPC stream of its own, because etcd reports progress for a whole stream. All other watches of a client share one, which
    /// takes far less memory.</remarks>
    public Watcher Open(KeyRange range, WatchOptions options) => new(_connection, range, options, sharing: null);

    /// <summary>Watches until cancelled. Goes on after lost connections and changes of leader without missing or repeating an event.</summary>
    /// <returns>Responses with events, and empty ones (progress) if the options ask for them.</returns>
    /// <exception cref="WatchCanceledException">The server ended the watch.</exception>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(
        KeyRange range, WatchOptions options, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Watcher watcher = OpenShared(range, options);
        await using var closing = watcher.ConfigureAwait(false);
        while (true)
            yield return await watcher.NextAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reports each change of a key as text, from now on until cancelled.</summary>
    /// <inheritdoc cref="WatchAsync" path="/exception"/>
    public IAsyncEnumerable<KeyChange> WatchKeyAsync(string key, CancellationToken cancellationToken = default) =>
        ChangesAsync(key, WatchOptions.Default, cancellationToken);

    /// <summary>Reports each change of the keys that begin with a text, from now on until cancelled.</summary>
    /// <inheritdoc cref="WatchAsync" path="/exception"/>
    public IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix, CancellationToken cancellationToken = default) =>
        ChangesAsync(KeyRange.Prefix(prefix), WatchOptions.Default, cancellationToken);

    /// <summary>As <see cref="Open"/>, for callers that never ask for progress.</summary>
    internal Watcher OpenShared(KeyRange range, WatchOptions options) => new(_connection, range, options, sharing: this);

    /// <summary>Adds a watch to the shared stream, or to a new one if that takes no more.</summary>
    internal SharedWatch Join(string? token)
    {
        lock (_lock)
            return _shared?.TryJoin(token) ?? (_shared = new SharedWatchStream(_connection, token)).TryJoin(token)!;
    }

    /// <summary>Waits until a key is deleted, or the connection was lost. After the latter the caller has to read the key again, because a
    /// restore changes keys without events.</summary>
    /// <returns>Null if it is deleted; else the last revision that is known to have no deletion.</returns>
    internal async Task<long?> WaitForDeleteAsync(ByteString key, long startRevision, CancellationToken cancellationToken)
    {
        var options = new WatchOptions { StartRevision = startRevision, NoPut = true, ReportsResumption = true };
        Watcher watcher = OpenShared(KeyRange.One(key), options);
        await using var closing = watcher.ConfigureAwait(false);
        while (true)
        {
            WatchResponse response = await watcher.NextAsync(cancellationToken).ConfigureAwait(false);
            if (response.Created)
                return watcher.NextRevision - 1;
            if (response.Events.Count > 0)
                return null;
        }
    }

    internal async IAsyncEnumerable<KeyChange> ChangesAsync(
        KeyRange range, WatchOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (WatchResponse response in WatchAsync(range, options, cancellationToken).ConfigureAwait(false))
        {
            foreach (Event change in response.Events)
                yield return new KeyChange(change);
        }
    }
}
