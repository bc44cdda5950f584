using System.Net;
using Etcd.Peer.Dialling;
using Etcd.Peer.Wire;

namespace Etcd.Peer.Connections;

/// <summary>Explains why another member refuses one of raft's requests (docs/formats/peer.md#posted-messages,
/// #opening-a-stream).</summary>
internal sealed class Refusals(ulong peerId, NetworkContext context)
{
    /// <summary>A refused stream is asked for again ten times a second.</summary>
    private static readonly TimeSpan s_logPeriod = TimeSpan.FromSeconds(10);

    private readonly string _peer = NetworkContext.Hex(peerId);
    private readonly LogThrottle _throttle = new(context.Clock, s_logPeriod);
    private int _wasToldRemoved;

    /// <summary>Reads a refusal, logs it and tells the member if it was removed from the cluster.</summary>
    /// <returns>The reason, for the log.</returns>
    public async Task<PeerProtocolException> ExplainAsync(HttpResponseMessage response, string url, CancellationToken cancellationToken)
    {
        string text = await ReplyText.RefusalAsync(response, cancellationToken);
        switch (response.StatusCode)
        {
            // A proxy between the members sends these codes too, and a removal is final.
            case HttpStatusCode.Gone or HttpStatusCode.Forbidden when text.Contains("removed member", StringComparison.Ordinal):
                if (Interlocked.Exchange(ref _wasToldRemoved, 1) == 0)
                    context.Member.RemovedFromCluster($"{_peer} at {url}");
                return new PeerProtocolException("the member has been permanently removed from the cluster");
            case HttpStatusCode.NotFound:
                return new PeerProtocolException($"peer {_peer} failed to find local node {context.LocalId}");
            case HttpStatusCode.PreconditionFailed:
                LogPrecondition(response, text);
                return new PeerProtocolException(text);
            default:
                return new PeerProtocolException($"unexpected http status {(int)response.StatusCode} from {url}: {text}");
        }
    }

    private void LogPrecondition(HttpResponseMessage response, string text)
    {
        if (!_throttle.TryPass(out long held))
            return;
        string remoteCluster = response.Headers.TryGetValues(PeerHeaders.ClusterId, out IEnumerable<string>? values) ? string.Join(',', values) : "";
        if (text == "cluster ID mismatch")
        {
            context.Log.Warn(
                "request sent was ignored by remote peer due to cluster ID mismatch",
                ("remote-peer-id", _peer),
                ("remote-peer-cluster-id", remoteCluster),
                ("local-member-id", context.LocalId),
                ("local-member-cluster-id", context.ClusterId),
                ("error", text),
                ("cure", "the two began as members of different clusters: give both the same --initial-cluster and "
                    + "--initial-cluster-token, and let the one that is wrong begin again with an empty data directory. If one was left "
                    + "out of a restore, stop it and restore it with the same command as the others"),
                ("held-back", held));
        }
        else if (text == "to field mismatch")
        {
            context.Log.Warn(
                "another member answers at this peer's URL",
                ("local-member-id", context.LocalId),
                ("remote-peer-id", _peer),
                ("error", text),
                ("cure", "nothing, if that peer was replaced and this member is catching up. Otherwise a member runs on the data directory "
                    + "of another one, or a peer URL is wrong: compare `etcdctl member list` with where the members run"),
                ("held-back", held));
        }
        else
        {
            context.Log.Warn(
                "request sent was ignored by remote peer due to server version incompatibility",
                ("local-member-id", context.LocalId),
                ("remote-peer-id", _peer),
                ("error", text),
                ("cure", "update the older of the two members first"),
                ("held-back", held));
        }
    }
}
