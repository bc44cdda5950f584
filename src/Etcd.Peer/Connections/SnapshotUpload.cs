using System.Net;
using System.Net.Http.Headers;
using Etcd.Foundation.Files;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer.Connections;

/// <summary>The body of a snapshot's request: the message, then the database as it is read
/// (docs/formats/peer.md#snapshot-transfer).</summary>
/// <remarks><code>
/// 8 bytes, big-endian: length | raftpb.Message, MsgSnap | database file
/// </code></remarks>
internal sealed class SnapshotUpload : HttpContent
{
    private readonly OutgoingSnapshot _snapshot;
    private readonly SnapshotFrame _frame;
    private readonly StallLimit _limit;

    public SnapshotUpload(OutgoingSnapshot snapshot, WireDialect dialect, StallLimit limit)
    {
        (_snapshot, _limit) = (snapshot, limit);
        _frame = SnapshotFrame.Around(checked((int)snapshot.Document.Length), snapshot.Message, dialect);
        Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
    }

    public long Bytes => _frame.Head.Length + _snapshot.Document.Length + _frame.Tail.Length + _snapshot.DatabaseBytes;

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await using var output = new StallLimitedStream(stream, _limit);
        foreach (ReadOnlyMemory<byte> piece in _snapshot.Document.Pieces().Prepend(_frame.Head).Append(_frame.Tail))
            await output.WriteAsync(piece, cancellationToken);
        await _snapshot.WriteDatabaseAsync(output, cancellationToken);
        await stream.FlushAsync(cancellationToken);
        _limit.UploadEnded();
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    // Compat: etcd does not announce the length either.
    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}

/// <summary>Cancels an upload that makes no progress.</summary>
internal sealed class StallLimit(CancellationTokenSource cancel, TimeSpan stall, TimeSpan answer)
{
    public void Progress() => cancel.CancelAfter(stall);

    public void UploadEnded() => cancel.CancelAfter(answer);
}

/// <summary>Tells a <see cref="StallLimit"/> of each write that went through.</summary>
internal sealed class StallLimitedStream(Stream inner, StallLimit limit) : SequentialStream
{
    public override bool CanWrite => true;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        limit.Progress();
        await inner.WriteAsync(buffer, cancellationToken);
        limit.Progress();
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count)
    {
        limit.Progress();
        inner.Write(buffer, offset, count);
        limit.Progress();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();
}
