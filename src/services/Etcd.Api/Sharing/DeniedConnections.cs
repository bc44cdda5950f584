using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Sharing;

/// <summary>Closes connections that were denied and have no user, the oldest first, once they take room that others need. They count for
/// nobody's share, so an application with a wrong password could otherwise leak all connections. Thread-safe.</summary>
internal sealed class DeniedConnections(MemoryAccountant memory, UserSessions users) : ICallListener
{
    private readonly Lock _lock = new();
    private readonly Queue<ConnectionSessions> _denied = new();
    private int _countAfterPruning;

    private bool IsHalfFull => !memory.Fits(MemoryUse.Sessions, memory.BytesOf(MemoryUse.Sessions), eighths: 4) || users.HasFewDescriptors;

    public void Ended(Call call, GrpcStatus status)
    {
        if (status.IsOk || (status.Message != EtcdError.AuthFailed.Message && status.Message != EtcdError.UserEmpty.Message))
            return;
        ConnectionSessions connection = call.Connection.Sessions;
        ConnectionSessions? oldest = null;
        lock (_lock)
        {
            if (!IsNobodys(connection) || connection.WasDenied)
                return;
            connection.WasDenied = true;
            while (IsHalfFull && oldest is null && _denied.TryDequeue(out ConnectionSessions? next))
                oldest = IsNobodys(next) ? next : null;
            _denied.Enqueue(connection);
            if (_denied.Count > 2 * _countAfterPruning)
                Prune();
        }
        oldest?.Close();
    }

    private static bool IsNobodys(ConnectionSessions connection) => connection is { Account: null, CountsForNobody: false };

    /// <summary>Forgets those that have ended or logged in.</summary>
    private void Prune()
    {
        for (int left = _denied.Count; left > 0; left--)
        {
            if (_denied.Dequeue() is var connection && IsNobodys(connection))
                _denied.Enqueue(connection);
        }
        _countAfterPruning = _denied.Count;
    }
}
