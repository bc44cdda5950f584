using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Workers;

/// <summary>For tasks that nobody awaits.</summary>
internal static class BackgroundTasks
{
    /// <summary>Logs the task's failure, if it fails for another reason than the end of the member or of its term.</summary>
    /// <param name="name">Of the job.</param>
    public static void LogFailure(this Task task, string name, Logger log)
    {
        if (!task.IsCompletedSuccessfully)
            _ = LogFailureAsync(task, name, log);
    }

    private static async Task LogFailureAsync(Task task, string name, Logger log)
    {
        try
        {
            await task;
        }
        catch (Exception exception) when (exception is OperationCanceledException || (exception as EtcdException)?.Error == EtcdError.Stopped)
        {
            // It is no longer wanted.
        }
        catch (Exception exception)
        {
            log.Error("background work failed; it will be tried again", ("job", name), LogField.Error(exception), ("stacktrace", exception.ToString()));
        }
    }
}
