using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Workers;

/// <summary>For tasks that nobody awaits.</summary>
internal static class BackgroundTasks
{
    /// <summary>Stops the member if an invariant fails in the task. Logs any other failure, except the end of the member or of its
    /// term.</summary>
    /// <param name="name">Of the job.</param>
    public static void ReportFailure(this Task task, string name, MemberEnd end, Logger log)
    {
        if (!task.IsCompletedSuccessfully)
            _ = ReportFailureAsync(task, name, end, log);
    }

    private static async Task ReportFailureAsync(Task task, string name, MemberEnd end, Logger log)
    {
        try
        {
            await task;
        }
        catch (Exception exception) when (exception is OperationCanceledException || (exception as EtcdException)?.Error == EtcdError.Stopped)
        {
            // It is no longer wanted.
        }
        catch (InvariantException broken)
        {
            end.Fail(broken);
        }
        catch (Exception exception)
        {
            log.Error("background work failed; it will be tried again", ("job", name), LogField.Error(exception), ("stacktrace", exception.ToString()));
        }
    }
}
