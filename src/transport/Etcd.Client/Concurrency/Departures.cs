using Google.Protobuf;

namespace Etcd.Client;

/// <summary>The keys that a session is deleting from the queues of locks and elections.</summary>
/// <remarks>A session has to wait for these before it enters the same queue again. Otherwise it would take its old key for the lock, and the delete
/// would then give the lock to a second holder.</remarks>
internal sealed class Departures
{
    private readonly List<(ByteString Key, Task Done)> _running = [];
    private readonly Dictionary<ByteString, long> _unconfirmed = [];

    /// <param name="revision">The create revision of the key, if it is known.</param>
    public void Add(ByteString key, Task deleting, long? revision = null)
    {
        lock (_running)
        {
            _running.RemoveAll(static departure => departure.Done.IsCompleted);
            _running.Add((key, RecordAsync(key, deleting, revision)));
        }
    }

    public Task WaitAsync(ByteString key, CancellationToken cancellationToken)
    {
        lock (_running)
            return Task.WhenAll(_running.Where(departure => departure.Key == key).Select(static departure => departure.Done)).WaitAsync(cancellationToken);
    }

    /// <summary>The create revision of the key if its delete has failed. An earlier attempt of that delete may still arrive.</summary>
    public long? Unconfirmed(ByteString key)
    {
        lock (_running)
            return _unconfirmed.TryGetValue(key, out long revision) ? revision : null;
    }

    private async Task RecordAsync(ByteString key, Task deleting, long? revision)
    {
        await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_running)
        {
            if (revision is not { } deleted || deleted < _unconfirmed.GetValueOrDefault(key))
                return;
            if (deleting.IsCompletedSuccessfully)
                _unconfirmed.Remove(key);
            else
                _unconfirmed[key] = deleted;
        }
    }
}
