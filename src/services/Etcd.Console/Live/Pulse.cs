namespace Etcd.Console.Live;

/// <summary>Looks at something again and again while somebody has a page with it open, and a little longer. All pages share one look.</summary>
/// <param name="look">Returns the event that the pages get. Never runs twice at a time.</param>
/// <param name="forget">Called when nobody has looked for a while: what is remembered is too old by then.</param>
internal sealed class Pulse(Func<CancellationToken, Task<byte[]>> look, Action forget, TimeSpan interval, TimeProvider clock) : IAsyncDisposable
{
    private const int MostReaders = 200;
    private static readonly TimeSpan s_afterwards = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopping = new();
    private Beat _latest = new([]);
    private Task _looking = Task.CompletedTask;
    private int _readers;

    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The newest look, for readers that were too slow for some.</summary>
    public Beat Latest
    {
        get
        {
            lock (_lock)
                return _latest;
        }
    }

    /// <summary>Registers a page.</summary>
    /// <returns>The latest look, or one that is empty and has a next; null if there are too many pages.</returns>
    public Beat? Enter()
    {
        lock (_lock)
        {
            if (_readers == MostReaders || _stopping.IsCancellationRequested)
                return null;
            _readers++;
            if (_looking.IsCompleted)
                _looking = Task.Run(RunAsync);
            return _latest;
        }
    }

    public void Leave()
    {
        lock (_lock)
            _readers--;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _looking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            await LookAsync();
        }
        catch (Exception problem) when (!_stopping.IsCancellationRequested)
        {
            // The open pages get it and ask again, which begins anew; their requests write it to the log.
            lock (_lock)
            {
                _latest.Fail(problem);
                _latest = new Beat([]);
                _looking = Task.CompletedTask;
            }
        }
    }

    private async Task LookAsync()
    {
        using var timer = new PeriodicTimer(interval, clock);
        long lastReader = clock.GetTimestamp();
        do
        {
            var beat = new Beat(await look(_stopping.Token));
            lock (_lock)
            {
                _latest.Follow(beat);
                _latest = beat;
                if (_readers > 0)
                {
                    lastReader = clock.GetTimestamp();
                }
                else if (clock.GetElapsedTime(lastReader) > s_afterwards)
                {
                    _latest = new Beat([]);
                    forget();
                    _looking = Task.CompletedTask;
                    return;
                }
            }
        }
        while (await timer.WaitForNextTickAsync(_stopping.Token));
    }
}

/// <summary>One look, as it is sent.</summary>
internal sealed class Beat(byte[] json)
{
    private readonly TaskCompletionSource<Beat> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Empty: there has been no look yet.</summary>
    public byte[] Json { get; } = json;

    public Task<Beat> Next => _next.Task;

    public void Follow(Beat next) => _next.SetResult(next);

    public void Fail(Exception problem) => _next.SetException(problem);
}
