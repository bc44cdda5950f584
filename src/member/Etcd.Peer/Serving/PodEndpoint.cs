using Etcd.Audit.Records;
using Etcd.Http;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Takes the requests of pods to join (docs/formats/joining.md#pods).</summary>
internal sealed class PodEndpoint(Func<JoinRequest, PeerRequest, Task<JoinResponse>> decideAsync, PeerRights rights)
{
    public const string Path = "/members/pod";

    private const int MaxRequestBytes = 4096;

    public async Task HandleAsync(HttpContext http)
    {
        if (await PostedBody.ReadMessageAsync(http, JoinRequest.Parser, MaxRequestBytes) is not { } request)
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
        else
            await RespondAsync(http, await decideAsync(request, rights.RequestOf(http, Verbs.MemberJoin)));
    }

    private static Task RespondAsync(HttpContext http, JoinResponse response) =>
        PlainReply.BodyAsync(http, "application/protobuf", response.ToByteArray());
}
