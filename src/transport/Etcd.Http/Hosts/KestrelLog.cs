using System.Net;
using Etcd.Foundation.Logging;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Etcd.Http;

/// <summary>Brings Kestrel's warnings and errors into our log, and its reasons for closing a connection.</summary>
internal sealed class KestrelLog(Logger logger) : ILoggerFactory, Microsoft.Extensions.Logging.ILogger
{
    // Kestrel warns that it cannot serve HTTP/2 on a clear-text port. ConnectionMux does.
    private const string Http2NeedsTls = "Http2DisabledWithHttp1AndNoTls";

    // The unread rest of a request body is not valid HTTP. Any client could fill the log with it, and the connection ends anyway.
    private const string BrokenRest = "RequestBodyDrainBodyReaderInvalidState";

    // Kestrel's category for connections that it closes because of what the client sent, or did not send or read in time.
    private const string BadRequests = "Microsoft.AspNetCore.Server.Kestrel.BadRequests";

    // Kestrel's log lines have no address. Set only when debug lines are written.
    private static readonly AsyncLocal<EndPoint?> s_client = new();

    /// <summary>A connection middleware that tells when a connection begins and ends. Without it <see cref="ClosedLog"/> does not know the client.</summary>
    public static Func<ConnectionDelegate, ConnectionDelegate> Follow(Logger logger) => next => async connection =>
    {
        s_client.Value = connection.RemoteEndPoint;
        (string? client, string? server) = (connection.RemoteEndPoint?.ToString(), connection.LocalEndPoint?.ToString());
        long began = TimeProvider.System.GetTimestamp();
        logger.Debug("opened a connection", ("remote-addr", client), ("local-addr", server));
        try
        {
            await next(connection);
        }
        finally
        {
            logger.Debug("a connection has ended", ("remote-addr", client), ("local-addr", server), ("after", TimeProvider.System.GetElapsedTime(began)));
        }
    };

    public Microsoft.Extensions.Logging.ILogger CreateLogger(string categoryName) =>
        categoryName == BadRequests && logger.IsEnabled(Etcd.Foundation.Logging.LogLevel.Debug) ? new ClosedLog(logger) : this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Kestrel's log has one destination");

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel) || eventId.Name is Http2NeedsTls or BrokenRest || IsBadBody(exception))
            return;
        string message = formatter(state, exception);
        if (logLevel == LogLevel.Warning)
            logger.Warn(message, ("error", exception?.ToString()));
        else
            logger.Error(message, ("error", exception?.ToString()));
    }

    public void Dispose()
    {
    }

    /// <summary>Kestrel reports a malformed body, or a chunk size that overflows, as a fault of the handler that read it.</summary>
    private static bool IsBadBody(Exception? exception) =>
        exception is BadHttpRequestException or IOException { InnerException: OverflowException };

    private sealed class ClosedLog(Logger logger) : Microsoft.Extensions.Logging.ILogger
    {
        // Other lines of the category come before this one, or tell that the client has left by itself.
        private const string Closes = "ConnectionBadRequest";

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel) && eventId.Name == Closes)
                new ConnectionLog(logger, s_client.Value).Closed(exception?.Message ?? formatter(state, exception));
        }
    }
}
