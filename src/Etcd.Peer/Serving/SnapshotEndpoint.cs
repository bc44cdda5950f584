using Etcd.Foundation.Memory;
using Etcd.Http;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary><c>POST /raft/snapshot</c>: a database of another member replaces ours (docs/formats/peer.md#snapshot-transfer).</summary>
internal sealed class SnapshotEndpoint(PeerNetwork network, Gatekeeper gate)
{
    /// <summary>A new leader may begin while the transfer of the old one hangs; more at a time would only fill the disk.</summary>
    private const int MaxAtATime = 2;

    /// <summary>While a message arrives, its first half is copied into a block for the whole (<see cref="FrameReader"/>).</summary>
    private const double ReceivingCopies = 1.5;

    private int _running;

    public async Task HandleAsync(HttpContext http, NetworkContext context)
    {
        if (await gate.AdmitPostAsync(http, context) is not { } sender)
            return;
        try
        {
            if (Interlocked.Increment(ref _running) <= MaxAtATime)
                await ReceiveAsync(http, context, network.Knows(sender) ? NetworkContext.Hex(sender) : "0");
            else
                await PlainReply.ErrorAsync(http, StatusCodes.Status500InternalServerError, "failed to save KV snapshot (other snapshots are being received)");
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private static async Task ReceiveAsync(HttpContext http, NetworkContext context, string sender)
    {
        context.Metrics.SnapshotsReceiving.With(sender).Increment();
        long began = context.Clock.GetTimestamp();
        (int status, string text) = (StatusCodes.Status500InternalServerError, "failed to save KV snapshot (the sender is gone)");
        try
        {
            (status, text) = await SaveAsync(http, context, sender);
        }
        catch (OperationCanceledException)
        {
            // Counted and logged as a failure; the sender does not read the answer.
        }
        finally
        {
            context.Metrics.SnapshotsReceiving.With(sender).Decrement();
        }
        if (status == StatusCodes.Status204NoContent)
        {
            context.Metrics.SnapshotsReceived.With(sender).Increment();
            context.Metrics.SnapshotReceiveSeconds.With(sender).Observe(context.Clock.GetElapsedTime(began));
            http.Response.StatusCode = status;
            return;
        }
        context.Metrics.SnapshotReceiveFailures.With(sender).Increment();
        context.Log.Warn(status == StatusCodes.Status400BadRequest ? "failed to decode Raft message" : "failed to save incoming database snapshot", ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("error", text));
        // The rest of the upload is not needed.
        http.Response.Headers.Connection = "close";
        await PlainReply.ErrorAsync(http, status, text);
    }

    private static async Task<(int Status, string Text)> SaveAsync(HttpContext http, NetworkContext context, string sender)
    {
        using var input = new FrameReader(http.Request.Body, context.Options.SnapshotStallTimeout, http.RequestAborted);
        Message message;
        try
        {
            LogIfTooLarge(await input.PeekNumberAsync(http.RequestAborted), context, sender);
            // The message holds the whole v2 store, so the limit of other messages does not apply.
            message = (await GeneralDecoder.ReadFrameAsync(input, Array.MaxLength, http.RequestAborted)).Message;
        }
        catch (Exception e) when (e is IOException or WireFormatException)
        {
            return (StatusCodes.Status400BadRequest, $"failed to decode raft message ({e.Message})");
        }
        if (message is not { Type: MessageType.Snap, Snapshot: { IsEmpty: false } snapshot })
            return (StatusCodes.Status400BadRequest, "wrong raft message type");
        ulong index = snapshot.Metadata.Index;
        context.Log.Info(
            "receiving database snapshot",
            ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("incoming-snapshot-index", index));
        long bytes;
        try
        {
            bytes = await context.Member.SaveSnapshotDatabaseAsync(index, input.Remainder(), http.RequestAborted);
        }
        catch (IOException e)
        {
            return (StatusCodes.Status500InternalServerError, $"failed to save KV snapshot ({e.Message})");
        }
        context.Metrics.ReceivedBytes.With(sender).Add(bytes);
        context.Log.Info(
            "received and saved database snapshot",
            ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("incoming-snapshot-index", index), ("bytes", bytes));
        return context.Member.Receive(message) is { } refusal
            ? (StatusCodes.Status500InternalServerError, $"failed to process raft message ({refusal})")
            : (StatusCodes.Status204NoContent, "");
    }

    /// <summary>Only logs: a length alone must not end the process. It exits when the bytes arrive and do not fit.</summary>
    private static void LogIfTooLarge(ulong messageBytes, NetworkContext context, string sender)
    {
        long heapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        if (messageBytes > (ulong)Array.MaxLength)
            Log("the leader's snapshot holds a v2 store of more than 2 GB, which this server cannot read", "delete v2 keys");
        else if (messageBytes * ReceivingCopies > heapBytes)
            Log("the leader's snapshot is too large for this member's memory", $"{MemoryAccountant.Fix}; or delete v2 keys");

        void Log(string problem, string fix) => context.Log.Error(
            problem,
            ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("v2-store-bytes", messageBytes),
            ("heap-bytes", heapBytes), ("cure", fix));
    }
}
