using System.Net;
using Etcd.Foundation.Logging;

namespace Etcd.Http;

/// <summary>What the log says about one client's connection. Thread-safe.</summary>
internal sealed class ConnectionLog(Logger logger, EndPoint? client)
{
    /// <summary>The reason for connections that a stop closes.</summary>
    public const string Stop = "the server stops";

    private bool _isClosed;

    /// <summary>The server closes the connection. Only the first reason is written: others follow from it.</summary>
    public void Closed(string reason)
    {
        if (logger.IsEnabled(LogLevel.Debug) && !Interlocked.Exchange(ref _isClosed, true))
            logger.Debug("closed a connection", ("remote-addr", client?.ToString()), ("reason", reason));
    }

    /// <summary>A handler threw an exception that no handler throws on purpose.</summary>
    public void RequestFailed(Exception problem) => logger.Error("a request failed unexpectedly", ("error", problem.ToString()));
}
