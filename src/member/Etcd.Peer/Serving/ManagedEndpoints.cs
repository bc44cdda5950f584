using Etcd.Http;
using Etcd.Peer.Wire;
using Etcd.Protocol.Certificates;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Turns all but members away from every path, and takes offers of CAs (docs/formats/certificates.md#the-peer-port).</summary>
internal sealed class ManagedEndpoints(IManagedPeers peers)
{
    public const string AuthorityPath = "/authority";

    // With ML-DSA, the four CAs of a rotation and eight cross-signed ones take 150 kB.
    private const int MaxOfferBytes = 512 * 1024;

    /// <param name="next">Serves the request of any other caller.</param>
    public Task UnlessRemovedAsync(HttpContext http, Func<HttpContext, Task> next)
    {
        if (http.Connection.ClientCertificate is not { } certificate || peers.WhyNoPeer(certificate) is not { } reason)
            return next(http);
        ulong removed = peers.RemovedMemberOf(certificate);
        // Gone makes the caller exit for good. One that has a new id, after a restore, is about to renew its certificate.
        bool hasOtherId = Gatekeeper.TryReadId(http.Request.Headers[PeerHeaders.From].ToString(), out ulong sender) && sender != removed;
        http.Response.Headers.Connection = "close";
        return removed == 0 || hasOtherId
            ? PlainReply.ErrorAsync(http, StatusCodes.Status401Unauthorized, $"the certificate is rejected: {reason}")
            : PlainReply.ErrorAsync(http, StatusCodes.Status410Gone, "removed member");
    }

    public async Task AuthorityAsync(HttpContext http)
    {
        // An offer may change the certificates, so the next one needs a handshake of its own.
        http.Response.Headers.Connection = "close";
        if (!HttpMethods.IsPost(http.Request.Method))
            await PlainReply.MethodNotAllowedAsync(http, HttpMethods.Post);
        else if (await PostedBody.ReadMessageAsync(http, AuthorityOffer.Parser, MaxOfferBytes) is not { } offer)
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
        else if (await peers.RespondAsync(offer, http.Connection.ClientCertificate, http.RequestAborted) is { } report)
            await PlainReply.BodyAsync(http, "application/protobuf", report.ToByteArray());
        else
            await PlainReply.ErrorAsync(http, StatusCodes.Status401Unauthorized, "this needs a certificate of the peers' CA");
    }
}
