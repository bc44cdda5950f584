using Google.Protobuf;

namespace Etcd.Client;

/// <summary>The keys that a session is deleting from the queues of locks and elections.</summary>
/// <remarks>A session has to wait for these before it enters the same queue again. Otherwise it would take its old key for the lock, and the delete
/// would then give the lock to a second holder.</remarks>
internal sealed class Departures
{
    private readonly List<(ByteString Key, Task Done)> _running = [];

    public void Add(ByteString key, Task deleting)
    {
        lock (_running)
        {
            _running.RemoveAll(static departure => departure.Done.IsCompleted);
            _running.Add((key, IgnoreErrorAsync(deleting)));
        }
    }

    public Task WaitAsync(ByteString key, CancellationToken cancellationToken)
    {
        lock (_running)
            return Task.WhenAll(_running.Where(departure => departure.Key == key).Select(static departure => departure.Done)).WaitAsync(cancellationToken);
    }

    // A key that cannot be deleted ends with its lease.
    private static async Task IgnoreErrorAsync(Task deleting) => await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
