using Etcd.Foundation.Logging;

namespace Etcd.Grpc.Server;

/// <summary>Logs slow unary calls, and at the debug level all calls.</summary>
/// <param name="slowCall">Zero for never.</param>
internal sealed class CallLog(Logger log, TimeSpan slowCall) : ICallListener
{
    private readonly bool _isVerbose = log.IsEnabled(LogLevel.Debug);

    public void Ended(Call call, GrpcStatus status)
    {
        if (slowCall > TimeSpan.Zero && call.Elapsed > slowCall && call is ServerCall { Method.IsStreaming: false })
        {
            // Compat: etcd's line, with those of its fields that need no look into the message.
            log.Warn(
                "request stats",
                ("time spent", call.Elapsed), ("remote", call.Connection.RemoteEndPoint?.ToString()), ("response type", call.Route),
                ("status", status.Code.ToString()));
        }
        if (_isVerbose)
        {
            log.Debug(
                "call ended",
                ("method", call.Route), ("status", status.Code.ToString()), ("error", status.MessageForLogs), ("took", call.Elapsed),
                ("remote", call.Connection.RemoteEndPoint?.ToString()), ("user", call.Caller?.Name));
        }
    }
}
