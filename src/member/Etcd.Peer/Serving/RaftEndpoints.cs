using Etcd.Http;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Store.Membership;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>What other members' raft sends here: posted messages and streams (docs/formats/peer.md#posted-messages,
/// #opening-a-stream).</summary>
internal sealed class RaftEndpoints(PeerNetwork network, Gatekeeper gate, TimeProvider clock)
{
    private const string NotTaken = "error processing raft message", NotDecoded = "error unmarshalling raft message";

    private readonly LogThrottle _throttle = new(clock, TimeSpan.FromSeconds(1));

    public async Task PostAsync(HttpContext http, NetworkContext context)
    {
        if (await gate.AdmitPostAsync(http, context) is null)
            return;
        if (await ReadAsync(http) is not { } body)
        {
            await RefuseAsync(http, context, StatusCodes.Status400BadRequest, "error reading raft message");
            return;
        }
        if (TryDecode(body) is not { } message)
        {
            await RefuseAsync(http, context, StatusCodes.Status400BadRequest, NotDecoded);
            return;
        }
        context.Metrics.ReceivedBytes.With(Label(message.From)).Add(body.Length);
        // A snapshot without its database would leave a member without data; SnapshotEndpoint takes both.
        bool mayCome = message.Type.MayTravel() && message.Type != MessageType.Snap;
        if (!mayCome || context.Member.Receive(message) is not null)
        {
            // Compat: etcd then cuts the connection; here the answer ends in order, and the connection after it.
            http.Response.Headers.Connection = "close";
            await RefuseAsync(http, context, StatusCodes.Status500InternalServerError, NotTaken);
            return;
        }
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task StreamAsync(HttpContext http, NetworkContext context, CancellationToken stopping)
    {
        if (!HttpMethods.IsGet(http.Request.Method))
        {
            await PlainReply.MethodNotAllowedAsync(http, HttpMethods.Get);
            return;
        }
        http.Response.Headers[PeerHeaders.Version] = context.Options.ServerVersion;
        if (await gate.AdmitAsync(http, context) is not { } version)
            return;
        string path = http.Request.Path.Value!;
        int slash = path.LastIndexOf('/');
        if (KindOf(path[..slash]) is not { } kind)
            await PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, "invalid path");
        else if (!Gatekeeper.TryReadId(path.AsSpan(slash + 1), out ulong from))
            await PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, "invalid from");
        else if (context.Member.IsRemoved(from))
            await RefuseStreamAsync(http, context, StatusCodes.Status410Gone, "removed member", from);
        else if (network.Find(from) is not { } peer)
        {
            gate.AddRemote(http, context, from);
            await RefuseStreamAsync(http, context, StatusCodes.Status404NotFound, "error sender not found", from);
        }
        else if (http.Request.Headers[PeerHeaders.To] != context.LocalId)
            await RefuseStreamAsync(http, context, StatusCodes.Status412PreconditionFailed, "to field mismatch", from);
        else
        {
            DeliveryTimeout.Set(http, context.Options.WriteTimeout);
            await ServeAsync(http, peer, kind, version, stopping);
        }
    }

    private static async Task ServeAsync(HttpContext http, PeerLink peer, StreamKind kind, ClusterVersion version, CancellationToken stopping)
    {
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        await http.Response.StartAsync(gone.Token);
        await http.Response.BodyWriter.FlushAsync(gone.Token);
        if (!await peer.ServeAsync(kind, version, http.Response.BodyWriter, gone.Token))
            http.Abort();
    }

    private static StreamKind? KindOf(string path)
    {
        if (path == StreamKinds.Path(StreamKind.Append))
            return StreamKind.Append;
        return path == StreamKinds.Path(StreamKind.General) ? StreamKind.General : null;
    }

    private static async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(HttpContext http)
    {
        try
        {
            return await PostedBody.ReadAsync(http.Request, GeneralDecoder.MaxMessageBytes, http.RequestAborted);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static Message? TryDecode(ReadOnlyMemory<byte> body)
    {
        try
        {
            return MessageCodec.Read(body);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    // Every label lives as long as the process, so only members get one.
    private string Label(ulong from) => network.Knows(from) ? NetworkContext.Hex(from) : "0";

    private Task RefuseAsync(HttpContext http, NetworkContext context, int status, string text)
    {
        string from = http.Request.Headers[PeerHeaders.From].ToString();
        if (_throttle.TryPass(out long held))
        {
            context.Log.Warn(
                text switch
                {
                    NotTaken => "failed to process Raft message",
                    NotDecoded => "failed to unmarshal Raft message",
                    _ => "failed to read Raft message",
                },
                ("local-member-id", context.LocalId), ("remote-peer-id", from), ("error", text), ("held-back", held));
        }
        return PlainReply.ErrorAsync(http, status, text);
    }

    private Task RefuseStreamAsync(HttpContext http, NetworkContext context, int status, string text, ulong from)
    {
        if (_throttle.TryPass(out long held))
        {
            string line = status switch
            {
                StatusCodes.Status410Gone => "rejected stream from remote peer because it was removed",
                StatusCodes.Status404NotFound => "failed to find remote peer in cluster",
                _ => "ignored streaming request; ID mismatch",
            };
            context.Log.Warn(
                line,
                ("local-member-id", context.LocalId),
                ("remote-peer-id-stream-handler", context.LocalId),
                ("remote-peer-id-from", NetworkContext.Hex(from)),
                ("cluster-id", context.ClusterId),
                ("held-back", held));
        }
        return PlainReply.ErrorAsync(http, status, text);
    }
}
