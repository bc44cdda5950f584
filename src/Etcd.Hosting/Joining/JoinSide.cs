using System.IO.Pipelines;
using System.Net;
using Etcd.Encryption;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Networking.Sockets;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Tls;
using Etcd.Tls.Framework;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Hosting.Joining;

/// <summary>What a member with <c>--ca-dir</c> does for joins: it takes their connections off its peer listeners, and keeps its own
/// record.</summary>
internal sealed class JoinSide
{
    /// <summary>As for a handshake.</summary>
    private static readonly TimeSpan s_firstBytesLimit = TimeSpan.FromSeconds(10);

    private readonly ServerOptions _options;
    private readonly IMember _member;
    private readonly Keyring _keys;
    private readonly Logger _log;

    public JoinSide(ServerOptions options, IMember member, Keyring keys, Logger log)
    {
        (_options, _member, _keys, _log) = (options, member, keys, log.For("enrollment"));
        Inviter = new Inviter(member, options.CaDir, TimeProvider.System);
        Record = new RecordKeeper(member, options.PeerTls.CertFile, TimeProvider.System, _log)
        {
            OperatorFolder = FilesOf(options).OperatorFolder,
        };
    }

    public Inviter Inviter { get; }

    public RecordKeeper Record { get; }

    /// <returns>Null without <c>--ca-dir</c>.</returns>
    public static ManagedStart? StartOf(ServerOptions options, Logger log) => options.CaDir.Length == 0 ? null : new(
        RealFileSystem.Instance, options.Member, options.CaDir, options.CertificateLifetime, FilesOf(options), TimeProvider.System,
        log.For("enrollment"))
    {
        Source = PeerSide.SourceOf(options),
    };

    /// <summary>Makes the layer that goes under the TLS of the peer listeners. A join connection ends there.</summary>
    /// <param name="tls">Of those listeners. A certificate counts in a join only if they would accept it.</param>
    public Func<ConnectionDelegate, ConnectionDelegate> Open(TlsPolicy tls, PeerAudit audit)
    {
        TimeProvider clock = TimeProvider.System;
        var setup = new AdmissionOptions(_options.CaDir, _options.CertificateLifetime, _options.MaxLearners)
        {
            ReadSettings = () =>
                SharedSettings.Read(_options) with { WrappedKey = ByteString.CopyFrom((_keys.Current?.Header ?? default).Span) },
        };
        var admission = new Admission(_member, setup, clock, _log)
        {
            Audit = audit,
            CheckPeerAsync = async (shown, caller) => await tls.CheckPeerAsync(shown, caller) is { } no ? (no.Error, no.Cure) : null,
        };
        var server = new JoinServer(admission, FilesOf(_options).Peer, clock, _log);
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

    private static MemberCertificates FilesOf(ServerOptions options) =>
        KeeperSetup.FilesOf(options, Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.CaDir)));
}
