using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Etcd.Client.Connections;

/// <summary>Logs one warning when an endpoint's outage begins, and one line when it ends. Thread-safe.</summary>
internal sealed class ConnectionLog(ILogger log, string endpoint, EndpointPool pool)
{
    private static readonly Action<ILogger, string, string, Exception?> s_lost = LoggerMessage.Define<string, string>(
        LogLevel.Warning, new EventId(10, "EtcdConnectionLost"), "No connection to etcd at {Endpoint}: {Cause}");

    private static readonly Action<ILogger, string, Exception?> s_back = LoggerMessage.Define<string>(
        LogLevel.Information, new EventId(11, "EtcdConnectionRestored"), "etcd at {Endpoint} responds again");

    private int _isLost;

    /// <summary>A call has failed. That is an outage if its connection broke, or if the member stops.</summary>
    public void ReportError(RpcException problem)
    {
        if (problem.Status.Code == StatusCode.Unavailable
            && (!RetryPolicy.IsAnswer(problem) || KnownErrors.Matches(problem.Status.Message, EtcdError.Stopped)))
        {
            ReportLoss(problem.Status.Message);
        }
    }

    public void ReportLoss(string cause)
    {
        // Disposing the client breaks its calls.
        if (!pool.IsDisposed && Interlocked.Exchange(ref _isLost, 1) == 0)
            s_lost(log, endpoint, cause, null);
    }

    public void ReportResponse()
    {
        if (Volatile.Read(ref _isLost) != 0 && Interlocked.Exchange(ref _isLost, 0) != 0)
            s_back(log, endpoint, null);
    }
}
