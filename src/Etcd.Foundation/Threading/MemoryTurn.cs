namespace Etcd.Foundation.Threading;

/// <summary>The memory that one request has been given by a <see cref="MemoryLine"/>, until it is disposed of. Thread-safe.</summary>
public sealed class MemoryTurn : IDisposable
{
    private const int PatienceSeconds = 10;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly MemoryLine? _line;
    private long _bytes;

    internal MemoryTurn(MemoryLine? line, long bytes) => (_line, _bytes) = (line, bytes);

    /// <summary>Of a small request.</summary>
    public static MemoryTurn None { get; } = new(line: null, bytes: 0);

    public bool HoldsOthersUp => _bytes > 0 && _line!.Count > 0;

    /// <summary>Runs a transfer whose pace the client sets.</summary>
    /// <exception cref="OperationCanceledException">Also if others wait, and the line has not moved for ten seconds of the transfer.</exception>
    public async ValueTask<T> WaitForClientAsync<T>(Func<CancellationToken, ValueTask<T>> transfer, TimeProvider clock, CancellationToken cancellationToken)
    {
        if (_line is not { } line)
            return await transfer(cancellationToken);
        using var cutOff = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        int moves = line.Moves, secondsStill = 0;
        await using ITimer timer = clock.CreateTimer(Look, state: null, s_second, s_second);
        return await transfer(cutOff.Token);

        void Look(object? state)
        {
            if (moves != line.Moves)
                (moves, secondsStill) = (line.Moves, 0);
            else if (++secondsStill >= PatienceSeconds && HoldsOthersUp)
                cutOff.Cancel();
        }
    }

    public void Dispose() => _line?.Leave(Interlocked.Exchange(ref _bytes, 0));
}
