using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Repairing;

namespace Etcd.Server;

/// <summary>How a member ends by itself: because something broke, or because it was removed from its cluster.</summary>
internal sealed class MemberEnd(Logger log)
{
    private const string Stops = "the member stops: going on could lose data";

    /// <summary>A member that is to start again in this process must first stop in order, which waits for slow clients.</summary>
    private static readonly TimeSpan s_restartLimit = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _hasFailed;

    /// <summary>Raised when something broke, on the thread that found out: no request may be taken any more.</summary>
    public event Action? Failing;

    /// <summary>Completes when the member is to be stopped: null, or what broke.</summary>
    public Task<Exception?> Task => _ended.Task;

    /// <summary>A promise broke (a failed sync, a contradiction in the state): stop now rather than go on wrongly.</summary>
    public void Fail(Exception exception)
    {
        // First of all: whatever follows may hang, the log line included. Then the process is gone in a few seconds all the same.
        if (exception is CorruptException or DamageException)
            ProcessEnd.Within(s_restartLimit);
        else
            ProcessEnd.Begin(exception);
        if (Interlocked.Exchange(ref _hasFailed, 1) == 1)
            return;
        if (exception is CorruptException)
            exception = new DamageException(exception.Message, exception);
        if (exception is DamageException)
            log.Error("the member stops because of damage", LogField.Error(exception));
        else if (DiskErrors.SimpleFixFor(exception) is { } fix)
            log.Fatal(Stops, LogField.Error(exception), ("cure", $"{fix}, and start it again; nothing is lost"));
        else
            log.Fatal(Stops, LogField.Error(exception));
        Failing?.Invoke();
        _ended.TrySetResult(exception);
    }

    /// <summary>The member has stopped, or has nothing left to do.</summary>
    public void Complete() => _ended.TrySetResult(null);
}
