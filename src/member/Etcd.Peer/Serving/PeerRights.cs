using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Audit.Records;
using Etcd.Http;
using Etcd.Networking.Sockets;
using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Etcd.Tls;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Decides whether a caller has a <see cref="PeerRight"/>.</summary>
/// <param name="verifier">The policy of the listeners with TLS if they accept only certificates that they have verified; else null.</param>
/// <param name="isOpenTo">As <see cref="PeerListener.IsDataOpenTo"/>.</param>
internal sealed class PeerRights(TlsPolicy? verifier, Func<IPAddress?, IPAddress?, bool> isOpenTo, IPeerAnswers answers, PeerAudit audit)
{
    /// <summary>Responds to the request if the caller lacks the right.</summary>
    public async ValueTask<bool> AdmitAsync(HttpContext http, PeerRight right)
    {
        if (right is PeerRight.Peer or PeerRight.Newcomer || VerifiedOf(http) is not null)
            return true;
        if (right == PeerRight.VerifiedPeer)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status401Unauthorized, "this needs a certificate of the peers' CA");
            return false;
        }
        try
        {
            // A member that lags may not know yet that authentication is on; the condition is read linearizably.
            if (MayReadDatabase(http))
                await answers.ConditionAsync(http.RequestAborted);
        }
        catch (EtcdException noQuorum)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status503ServiceUnavailable, noQuorum.Message);
            return false;
        }
        if (MayReadDatabase(http))
            return true;
        const string Error = "the database goes only to a peer with a verified certificate";
        audit.Reject(
            RequestOf(http, Verbs.Snapshot), "rejected a request for the database", Error,
            "if that is a member that repairs itself, give every member https peer URLs and --peer-trusted-ca-file");
        await PlainReply.ErrorAsync(http, StatusCodes.Status403Forbidden, Error);
        return false;
    }

    /// <summary>Whether the certificate of a kept connection has been withdrawn since its handshake.</summary>
    public bool IsWithdrawn(HttpContext http) => VerifiedOf(http) is { } certificate && verifier!.IsWithdrawn(certificate);

    public bool MayReadDatabase(HttpContext http) =>
        VerifiedOf(http) is not null || isOpenTo(Plain(http.Connection.LocalIpAddress), Plain(http.Connection.RemoteIpAddress));

    public PeerRequest RequestOf(HttpContext http, Verb verb)
    {
        IPAddress? address = Plain(http.Connection.RemoteIpAddress);
        _ = Gatekeeper.TryReadSender(http, out ulong sender);
        return new PeerRequest(verb, address is null ? null : new IPEndPoint(address, http.Connection.RemotePort))
        {
            Certificate = VerifiedOf(http),
            MemberId = sender,
        };
    }

    private X509Certificate2? VerifiedOf(HttpContext http) => verifier is null ? null : http.Connection.ClientCertificate;

    private static IPAddress? Plain(IPAddress? address) => address is null ? null : HostAddresses.Plain(address);
}
