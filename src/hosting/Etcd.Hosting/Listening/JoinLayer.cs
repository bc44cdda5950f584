using System.IO.Pipelines;
using System.Net;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Sockets;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Tls;
using Etcd.Tls.Framework;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Hosting.Listening;

/// <summary>The layer under the TLS of the peer listeners that serves join connections, and passes all others on.</summary>
internal static class JoinLayer
{
    /// <summary>As for a handshake.</summary>
    private static readonly TimeSpan s_firstBytesLimit = TimeSpan.FromSeconds(10);

    /// <param name="tls">Of the peer listeners. A certificate counts in a join only if they would accept it.</param>
    public static Func<ConnectionDelegate, ConnectionDelegate> Open(
        MemberRun run, AdmissionOptions setup, ServerOptions options, TlsPolicy tls, PeerAudit audit, Logger log)
    {
        var admission = new Admission(run.Member, setup, TimeProvider.System, log)
        {
            Audit = audit,
            CheckPeerAsync = async (shown, caller) => await tls.CheckPeerAsync(shown, caller),
        };
        var server = new JoinServer(admission, KeeperSetup.FilesOf(options, setup.CaDirectory).Peer, TimeProvider.System, log);
        return next => Divert(server, next);
    }

    private static ConnectionDelegate Divert(JoinServer server, ConnectionDelegate next) => async connection =>
    {
        bool isJoin;
        try
        {
            using var limit = new CancellationTokenSource(s_firstBytesLimit);
            ReadResult first = await connection.Transport.Input.ReadAsync(limit.Token);
            isJoin = JoinServer.IsJoin(first.Buffer);
            connection.Transport.Input.AdvanceTo(first.Buffer.Start);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            return;
        }
        await (isJoin && HostAddresses.Plain(connection.RemoteEndPoint) is IPEndPoint caller
            ? server.ServeAsync(new DuplexStream(connection.Transport), caller)
            : next(connection));
    };
}
