using System.Globalization;
using Etcd.Http;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Etcd.Store.Membership;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>The checks that raft's requests share (docs/formats/peer.md#compatibility-check).</summary>
internal sealed class Gatekeeper(PeerNetwork network, TimeProvider clock)
{
    private readonly LogThrottle _throttle = new(clock, TimeSpan.FromSeconds(1));

    /// <summary>Admits a posted message or snapshot, and remembers where its sender can be reached; answers the request if it refuses it.</summary>
    /// <returns>The sender's id, 0 if the request has none; null if refused.</returns>
    public async ValueTask<ulong?> AdmitPostAsync(HttpContext http, NetworkContext context)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await PlainReply.MethodNotAllowedAsync(http, HttpMethods.Post);
            return null;
        }
        if (await AdmitAsync(http, context) is null)
            return null;
        if (TryReadSender(http, out ulong sender))
            AddRemote(http, context, sender);
        return sender;
    }

    /// <summary>Checks the sender's version and cluster, and answers the request if it refuses it.</summary>
    /// <returns>The sender's version; null if refused.</returns>
    public async ValueTask<ClusterVersion?> AdmitAsync(HttpContext http, NetworkContext context)
    {
        http.Response.Headers[PeerHeaders.ClusterId] = context.ClusterId;
        if (!PeerVersionRules.TryRead(http.Request.Headers[PeerHeaders.Version], out ClusterVersion remote)
            || !PeerVersionRules.TryRead(http.Request.Headers[PeerHeaders.MinClusterVersion], out ClusterVersion remoteMinimum))
        {
            // Compat: a text that is not a version makes etcd's handler panic, which closes the connection.
            http.Abort();
            return null;
        }
        if (!PeerVersionRules.AreCompatible(remote, remoteMinimum, context.Version))
        {
            LogRefusal(http, context, "failed to check version compatibility", remote, remoteMinimum);
            await PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "incompatible version");
            return null;
        }
        if (http.Request.Headers[PeerHeaders.ClusterId] != context.ClusterId)
        {
            LogRefusal(http, context, "request cluster ID mismatch", remote, remoteMinimum);
            await PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "cluster ID mismatch");
            return null;
        }
        if (TryReadSender(http, out ulong sender))
            network.Heard(sender);
        return remote;
    }

    /// <summary>Remembers where a sender can be reached that is not known as a member (yet).</summary>
    public void AddRemote(HttpContext http, NetworkContext context, ulong id)
    {
        if (network.Knows(id))
            return;
        string urls = http.Request.Headers[PeerHeaders.PeerUrls].ToString();
        if (id != 0 && !context.Member.IsRemoved(id) && PeerUrls.TryNormalize(urls.Split(','), out _, out _))
            network.AddRemote(id, urls.Split(','));
    }

    public static bool TryReadSender(HttpContext http, out ulong id) =>
        TryReadId(http.Request.Headers[PeerHeaders.From].ToString(), out id);

    /// <summary>Reads an id in hex.</summary>
    public static bool TryReadId(ReadOnlySpan<char> text, out ulong id) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);

    private void LogRefusal(HttpContext http, NetworkContext context, string message, ClusterVersion remote, ClusterVersion remoteMinimum)
    {
        if (!_throttle.TryPass(out long held))
            return;
        context.Log.Warn(
            message,
            ("local-member-id", context.LocalId),
            ("local-member-cluster-id", context.ClusterId),
            ("local-member-server-version", context.Version.ToString()),
            ("local-member-server-minimum-cluster-version", PeerHeaders.LowestClusterVersion),
            ("remote-peer-server-name", http.Request.Headers[PeerHeaders.From].ToString()),
            ("remote-peer-server-version", remote.ToString()),
            ("remote-peer-server-minimum-cluster-version", remoteMinimum.ToString()),
            ("remote-peer-cluster-id", http.Request.Headers[PeerHeaders.ClusterId].ToString()),
            ("remote-addr", http.Connection.RemoteIpAddress?.ToString()),
            ("held-back", held));
    }
}
