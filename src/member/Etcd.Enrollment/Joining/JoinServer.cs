using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Audit.Records;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Verifying;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;

namespace Etcd.Enrollment.Joining;

/// <summary>Serves join connections: the one thing that a caller without a certificate can reach. Thread-safe.</summary>
/// <param name="identity">The member's peer certificate.</param>
public sealed class JoinServer(Admission admission, ManagedPair identity, TimeProvider clock, Logger log)
{
    private const int MaxOpen = 32, MaxOpenPerAddress = 4, MaxPerSecond = 20;

    /// <summary>A hello has its server name within this many bytes.</summary>
    private const int HelloBytes = 2048;

    private static readonly TimeSpan s_requestLimit = TimeSpan.FromSeconds(5);

    // As in the extension server_name: kind, length, name.
    private static readonly byte[] s_serverName =
        [0, 0, (byte)JoinChannel.ServerName.Length, .. Encoding.ASCII.GetBytes(JoinChannel.ServerName)];

    private readonly Lock _lock = new();
    private readonly List<IPAddress> _open = [];
    private long _secondStart;
    private int _inSecond;

    /// <summary>Whether the first bytes of a connection ask for a join. Any other goes on to TLS that demands a certificate.</summary>
    public static bool IsJoin(in ReadOnlySequence<byte> first) =>
        first.FirstSpan is [0x16, ..] && first.Slice(0, Math.Min(first.Length, HelloBytes)).ToArray().AsSpan().IndexOf(s_serverName) >= 0;

    /// <summary>One request and its response. Callers beyond the limits are disconnected.</summary>
    public async Task ServeAsync(Stream transport, IPEndPoint caller)
    {
        if (!TryEnter(caller.Address))
            return;
        try
        {
            await ExchangeAsync(transport, caller);
        }
        catch (PkiException failure)
        {
            admission.Audit.Reject(
                new PeerRequest(Verbs.MemberJoin, caller), "cannot serve a join request", failure.Message, failure.Fix);
        }
        catch (Exception failure) when (
            failure is IOException or AuthenticationException or OperationCanceledException or CryptographicException)
        {
            log.Debug("a join connection ended early", ("remote-addr", caller.ToString()), LogField.Error(failure));
        }
        finally
        {
            lock (_lock)
                _open.Remove(caller.Address);
        }
    }

    private async Task ExchangeAsync(Stream transport, IPEndPoint caller)
    {
        using var limit = new CancellationTokenSource(s_requestLimit, clock);
        ClusterAuthority authority = await admission.ReadAuthorityAsync();
        await using var tls = new SslStream(transport);
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = JoinChannel.IdentityOf(identity),
            ClientCertificateRequired = true,
            CertificateChainPolicy = JoinChannel.NoLookups,
            AllowTlsResume = false,
#pragma warning disable CA5359 // A new machine has no certificate. Admission judges that of a member that rejoins.
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        };
        await tls.AuthenticateAsServerAsync(WeakIdentity.Allow(options), limit.Token);
        await JoinChannel.SendAsync(tls, new JoinGreeting { Authorities = authority.PeerBundle }, limit.Token);
        JoinRequest request = await JoinChannel.ReceiveAsync(tls, JoinRequest.Parser, limit.Token);
        JoinResponse response = await admission.DecideAsync(request, tls.RemoteCertificate as X509Certificate2, caller);
        using var sendLimit = new CancellationTokenSource(s_requestLimit, clock);
        await JoinChannel.SendAsync(tls, response, sendLimit.Token);
    }

    private bool TryEnter(IPAddress caller)
    {
        lock (_lock)
        {
            if (clock.GetElapsedTime(_secondStart) >= TimeSpan.FromSeconds(1))
                (_secondStart, _inSecond) = (clock.GetTimestamp(), 0);
            if (_open.Count >= MaxOpen || _open.Count(caller.Equals) >= MaxOpenPerAddress || _inSecond >= MaxPerSecond)
                return false;
            _inSecond++;
            _open.Add(caller);
            return true;
        }
    }
}
