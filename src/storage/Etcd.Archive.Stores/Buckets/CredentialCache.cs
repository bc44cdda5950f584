using Etcd.Cryptography;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>Keeps a store's credentials, and renews them when a request finds them old. It has no timer. Thread-safe.</summary>
/// <remarks>One renewal runs at a time. While the old credentials are valid, requests neither wait for it nor fail with it.</remarks>
/// <param name="fetch">It is called on the thread pool.</param>
internal sealed class CredentialCache<T>(Func<Task<CredentialCache<T>.Grant>> fetch, TimeProvider clock)
    where T : class
{
    private const int RetrySeconds = 10;

    private readonly Lock _lock = new();
    private Grant? _grant;
    private Task<T>? _renewal;
    private long _grantedAt, _triedAt;
    private bool _isClosed;

    public Task<T> GetAsync()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            TimeSpan age = clock.GetElapsedTime(_grantedAt);
            if (_grant is null || age >= _grant.ValidFor)
                return _renewal ??= Task.Run(RenewAsync);
            if (age >= _grant.RenewAfter && clock.GetElapsedTime(_triedAt).TotalSeconds >= RetrySeconds)
                _renewal ??= Task.Run(RenewAsync);
            return Task.FromResult(_grant.Value);
        }
    }

    /// <summary>Drops credentials that the server has rejected, unless they have already been replaced.</summary>
    public void Forget(T rejected)
    {
        lock (_lock)
        {
            if (ReferenceEquals(_grant?.Value, rejected))
                _grant = null;
        }
    }

    /// <param name="release">It is called when no renewal runs any more.</param>
    public void Close(Action release)
    {
        lock (_lock)
        {
            _isClosed = true;
            _ = (_renewal ?? Task.CompletedTask)
                .ContinueWith(_ => release(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }

    private async Task<T> RenewAsync()
    {
        long began = clock.GetTimestamp();
        Grant? fresh = null;
        try
        {
            if (!OpenSslLibrary.IsPresent)
                throw BucketErrors.Unavailable(OpenSslLibrary.Problem, OpenSslLibrary.Fix);
            fresh = await fetch();
            return fresh.Value;
        }
        finally
        {
            lock (_lock)
            {
                (_renewal, _triedAt) = (null, began);
                if (fresh is not null)
                    (_grant, _grantedAt) = (fresh, began);
            }
        }
    }

    /// <summary>Credentials, with times that count from the moment at which they were requested.</summary>
    internal sealed record Grant(T Value, TimeSpan RenewAfter, TimeSpan ValidFor);
}
