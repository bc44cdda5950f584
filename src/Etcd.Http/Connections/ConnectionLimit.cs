using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http;

/// <summary>Refuses connections when too many are open, so that file descriptors are left for the process's own files: a member that cannot open
/// the next segment of its log has to stop.</summary>
/// <param name="configured">Connections of this server alone; null for no limit of its own.</param>
/// <param name="reservedDescriptors">Descriptors that connections of this server must leave free.</param>
public sealed class ConnectionLimit(DescriptorBudget budget, long? configured, int reservedDescriptors, Logger logger)
{
    /// <summary>What clients leave free, for files and for other members.</summary>
    // Compat: etcd's own number (embed/etcd.go).
    public const int ReservedFromClients = 150;

    /// <summary>What health checks and scrapers leave free: they come after members and before clients.</summary>
    public const int ReservedFromMonitoring = 130;

    /// <summary>What other members leave free, for files: clients alone can never lock members out.</summary>
    public const int ReservedFromPeers = 75;

    internal const string MoreMemory = "give the member more memory: raise the container's limit or --memory-limit";

    private readonly long _mostInProcess = budget.MostConnections(reservedDescriptors);
    private readonly long _most = configured ?? long.MaxValue;
    private long _open;
    private long _warnedAt;
    private volatile bool _hasWarned;

    /// <summary>What the log advises when the server's own limit is reached.</summary>
    public string Cure { get; init; } = "find out who holds them: ss -tn";

    /// <summary>Lowers the server's own limit while other things take much memory.</summary>
    public MemoryClaim? Claim
    {
        get;
        init
        {
            field = value;
            value?.Count = () => Volatile.Read(ref _open);
        }
    }

    /// <summary>The first connection middleware of a listener.</summary>
    /// <param name="isSecure">With TLS a connection takes twice the memory, and counts as two where memory sets the limit.</param>
    public ConnectionDelegate Guard(ConnectionDelegate next, bool isSecure = false) => connection => ServeAsync(connection, next, isSecure && Claim is not null ? 2 : 1);

    /// <summary>A plain HTTP request on an HTTP/2 connection takes as much memory as a connection, and counts as one until <see cref="EndRequest"/>.</summary>
    internal bool TryBeginRequest(int weight = 1)
    {
        // A quarter stays for new connections.
        if (Interlocked.Add(ref _open, weight) <= _most - (_most / 4) && Claim is not { IsExhausted: true })
            return true;
        EndRequest(weight);
        return false;
    }

    internal void EndRequest(int weight = 1) => Interlocked.Add(ref _open, -weight);

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, int weight)
    {
        long inProcess = budget.Add(), open = Interlocked.Add(ref _open, weight);
        try
        {
            if (inProcess > _mostInProcess || open > _most)
                Refuse(connection, Math.Min(_most / weight, _mostInProcess));
            else if (Claim is { IsExhausted: true })
                Refuse(connection, (open / weight) - 1);
            else
                await next(connection);
        }
        finally
        {
            // The warning comes again only after half of the connections have ended.
            (inProcess, open) = (budget.Remove(), Interlocked.Add(ref _open, -weight));
            if (inProcess < _mostInProcess / 2 && open < Volatile.Read(ref _warnedAt) / 2)
                _hasWarned = false;
        }
    }

    private void Refuse(ConnectionContext connection, long most)
    {
        new ConnectionLog(logger, connection.RemoteEndPoint).Closed("too many clients are connected");
        if (_hasWarned)
            return;
        _warnedAt = most;
        _hasWarned = true;
        logger.Warn(
            "too many clients are connected; new ones are refused until some disconnect",
            ("connections", most),
            ("cure", most < _mostInProcess ? Cure : "allow more open files: LimitNOFILE= in the systemd unit, or ulimit -Hn in the shell"));
    }
}
