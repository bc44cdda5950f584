using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;

namespace Etcd.Audit.Writing;

/// <summary>Saves the newest checkpoint in the data directory. It uses another thread, so that a log on a disk of its own goes on while
/// the data directory hangs. One thread calls its methods.</summary>
internal sealed class CheckpointSaver(StateDirectory state, IExecutor executor, Logger log)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private Task _saving = Task.CompletedTask;
    private byte[]? _next;
    private bool _isBusy;
    private volatile string? _problem;

    /// <summary>Why the last attempt failed; null if it succeeded. Any thread.</summary>
    public string? Problem => _problem;

    /// <summary>Returns when the checkpoint is saved, or earlier if the disk is slow. It replaces a checkpoint that still waits.</summary>
    public void Save(byte[] checkpoint)
    {
        // An unexpected exception of a slow save reaches the caller here, as that of a quick one does below.
        if (_saving.IsFaulted)
            Flush();
        lock (_lock)
        {
            _next = checkpoint;
            if (_isBusy)
                return;
            _isBusy = true;
        }
        _saving = executor.RunBlockingAsync(SaveWaiting);
        if (Task.WaitAny([_saving], s_patience) == 0)
            Flush();
    }

    /// <summary>Waits for the last checkpoint, however long the disk takes.</summary>
    public void Flush() => _saving.GetAwaiter().GetResult();

    private void SaveWaiting()
    {
        while (TakeNext() is { } checkpoint)
        {
            try
            {
                state.SaveCheckpoint(checkpoint);
                _problem = null;
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                log.Warn("failed to save the audit checkpoint in the data directory", ("error", problem.Message));
                _problem = problem.Message;
            }
        }
    }

    private byte[]? TakeNext()
    {
        lock (_lock)
        {
            (byte[]? next, _next, _isBusy) = (_next, null, _next is not null);
            return next;
        }
    }
}
