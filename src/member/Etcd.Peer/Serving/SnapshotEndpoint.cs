using Etcd.Foundation.Memory;
using Etcd.Http;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Server.Snapshots;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary><c>POST /raft/snapshot</c> and the paths below it: a database of another member replaces ours
/// (docs/formats/peer.md#snapshot-transfer).</summary>
internal sealed class SnapshotEndpoint(PeerNetwork network, Gatekeeper gate)
{
    /// <summary>A new leader may begin while the transfer of the old one hangs; more at a time would only fill the disk.</summary>
    private const int MaxAtATime = 2;

    /// <summary>While a message arrives, its first half is copied into a block for the whole (<see cref="FrameReader"/>).</summary>
    private const double ReceivingCopies = 1.5;

    private int _running;
    private volatile FirstPart? _firstPart;

    /// <summary>For the next part. The shared pool would leave each buffer with the short-lived thread that has saved its part.</summary>
    private byte[]? _spareBuffer;

    public Task HandleAsync(HttpContext http, NetworkContext context) => AdmitAsync(http, context, SaveAsync);

    public Task HandlePartAsync(HttpContext http, NetworkContext context) => AdmitAsync(http, context, SavePartAsync);

    private async Task AdmitAsync(HttpContext http, NetworkContext context, Save saveAsync)
    {
        if (await gate.AdmitPostAsync(http, context) is not { } sender)
            return;
        try
        {
            if (Interlocked.Increment(ref _running) <= MaxAtATime)
                await ReceiveAsync(http, context, network.Knows(sender) ? NetworkContext.Hex(sender) : "0", saveAsync);
            else
                await PlainReply.ErrorAsync(http, StatusCodes.Status500InternalServerError, "failed to save KV snapshot (other snapshots are being received)");
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private static async Task ReceiveAsync(HttpContext http, NetworkContext context, string sender, Save saveAsync)
    {
        context.Metrics.SnapshotsReceiving.With(sender).Increment();
        (int status, string text) = (StatusCodes.Status500InternalServerError, "failed to save KV snapshot (the sender is gone)");
        try
        {
            using var input = new FrameReader(http.Request.Body, context.Options.SnapshotStallTimeout, http.RequestAborted);
            (status, text) = await saveAsync(http, input, context, sender);
        }
        catch (IOException e)
        {
            text = $"failed to save KV snapshot ({e.Message})";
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
            http.Response.StatusCode = status;
            return;
        }
        context.Metrics.SnapshotReceiveFailures.With(sender).Increment();
        context.Log.Warn(status == StatusCodes.Status400BadRequest ? "failed to decode Raft message" : "failed to save incoming database snapshot", ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("error", text));
        // The rest of the upload is not needed.
        http.Response.Headers.Connection = "close";
        await PlainReply.ErrorAsync(http, status, text);
    }

    private async Task<(int Status, string Text)> SavePartAsync(HttpContext http, FrameReader input, NetworkContext context, string sender)
    {
        long began = context.Clock.GetTimestamp();
        byte[] buffer = Interlocked.Exchange(ref _spareBuffer, null) ?? GC.AllocateUninitializedArray<byte>(SnapshotPart.MostEncodedBytes);
        // A longer body is cut off, and then is not a part.
        int bytes = await input.Remainder().ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, http.RequestAborted);
        context.Metrics.ReceivedBytes.With(sender).Add(bytes);
        if (await context.Member.SaveSnapshotPartAsync(buffer.AsMemory(0, bytes), http.RequestAborted) is not { } part)
            return (StatusCodes.Status409Conflict, "the earlier parts of this snapshot are not here");
        if (part.End < part.DatabaseBytes)
            _spareBuffer = buffer;
        if (part.Offset == 0)
        {
            _firstPart = new FirstPart(part, began);
            LogReceiving(context, sender, part.Index);
        }
        return (StatusCodes.Status204NoContent, "");
    }

    private async Task<(int Status, string Text)> SaveAsync(HttpContext http, FrameReader input, NetworkContext context, string sender)
    {
        long began = context.Clock.GetTimestamp();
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
        long bytes;
        if (http.Request.Path != SnapshotPost.MessagePath)
        {
            LogReceiving(context, sender, index);
            bytes = await context.Member.SaveSnapshotDatabaseAsync(index, input.Remainder(), http.RequestAborted);
            context.Metrics.ReceivedBytes.With(sender).Add(bytes);
        }
        else if (_firstPart is { } first && context.Member.HasSnapshotDatabase(index))
        {
            (bytes, began) = (first.Part.DatabaseBytes, first.ArrivedAt);
        }
        else
        {
            return (StatusCodes.Status409Conflict, "the database of this snapshot is not here");
        }
        context.Log.Info(
            "received and saved database snapshot",
            ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("incoming-snapshot-index", index), ("bytes", bytes));
        if (context.Member.Receive(message) is { } refusal)
            return (StatusCodes.Status500InternalServerError, $"failed to process raft message ({refusal})");
        context.Metrics.SnapshotsReceived.With(sender).Increment();
        context.Metrics.SnapshotReceiveSeconds.With(sender).Observe(context.Clock.GetElapsedTime(began));
        return (StatusCodes.Status204NoContent, "");
    }

    private static void LogReceiving(NetworkContext context, string sender, ulong index) => context.Log.Info(
        "receiving database snapshot",
        ("local-member-id", context.LocalId), ("remote-snapshot-sender-id", sender), ("incoming-snapshot-index", index));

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

    private delegate Task<(int Status, string Text)> Save(HttpContext http, FrameReader input, NetworkContext context, string sender);

    private sealed record FirstPart(SnapshotPart Part, long ArrivedAt);
}
