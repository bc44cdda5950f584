using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Http.Blocks;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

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

    private readonly long _mostInProcess = budget.MostConnections(reservedDescriptors);
    private readonly long _most = configured ?? long.MaxValue;
    private long _open;
    private long _warnedAt;
    private volatile bool _hasWarned;

    /// <summary>Connections count among its sessions; null if memory does not limit them.</summary>
    public MemoryAccountant? Memory { get; init; }

    /// <inheritdoc cref="HttpRole.IsForMonitoring"/>
    internal bool IsForMonitoring { get; init; }

    internal long Open => Interlocked.Read(ref _open);

    /// <summary>The first connection middleware of a listener.</summary>
    public ConnectionDelegate Guard(ConnectionDelegate next, bool isSecure = false) =>
        connection => ServeAsync(connection, next, ClientConnection.BytesOf(isSecure));

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, int bytes)
    {
        long inProcess = budget.Add(), open = Interlocked.Increment(ref _open);
        bool isCharged = false;
        try
        {
            if (IsForMonitoring)
                ((ConnectionMemory)connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool).MarkAsMonitoring();
            if (inProcess > _mostInProcess)
                Refuse(connection, _mostInProcess, "allow more open files: LimitNOFILE= in the systemd unit, or ulimit -Hn in the shell");
            else if (open > _most)
                Refuse(connection, _most, "find out who holds them: ss -tn");
            else if (Memory is null || (isCharged = Memory.TryChargeSession(SessionKind.Connection, bytes)))
                await next(connection);
            else
                Refuse(connection, open - 1, MemoryAccountant.Fix);
        }
        finally
        {
            if (isCharged)
                Memory!.Charge(MemoryUse.Sessions, -bytes);
            // The warning comes again only after half of the connections have ended.
            (inProcess, open) = (budget.Remove(), Interlocked.Decrement(ref _open));
            if (inProcess < _mostInProcess / 2 && open < Volatile.Read(ref _warnedAt) / 2)
                _hasWarned = false;
        }
    }

    private void Refuse(ConnectionContext connection, long most, string fix)
    {
        new ConnectionLog(logger, connection.RemoteEndPoint).Closed("too many clients are connected");
        if (_hasWarned)
            return;
        _warnedAt = most;
        _hasWarned = true;
        logger.Warn("too many clients are connected; new ones are refused until some disconnect", ("connections", most), ("cure", fix));
    }
}
