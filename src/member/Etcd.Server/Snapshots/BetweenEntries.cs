using Etcd.Server.Applying;

namespace Etcd.Server.Snapshots;

/// <summary>Takes something from the state on the apply thread, for a caller on any other.</summary>
internal static class BetweenEntries
{
    /// <summary>A result that comes after the cancellation is disposed.</summary>
    /// <exception cref="IOException">From <paramref name="capture"/>.</exception>
    public static async Task<T> CaptureAsync<T>(
        ApplyInbox apply, Func<T> capture, TaskCreationOptions continuation, CancellationToken cancellationToken)
    {
        var captured = new TaskCompletionSource<T>(continuation);
        apply.Commands.Add(() =>
        {
            try
            {
                T result = capture();
                if (!captured.TrySetResult(result))
                    (result as IDisposable)?.Dispose();
            }
            catch (IOException failure)
            {
                captured.TrySetException(failure);
            }
        });
        using CancellationTokenRegistration cancellation = cancellationToken.Register(() => captured.TrySetCanceled(cancellationToken));
        return await captured.Task;
    }
}
