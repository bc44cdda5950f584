using System.Net;
using System.Net.Http.Headers;
using Etcd.Foundation.Files;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer.Connections;

internal delegate Task BodyWriter(Stream body, CancellationToken cancellationToken);

/// <summary>The body of one of a snapshot's requests, written as it is sent (docs/formats/peer.md#snapshot-transfer).</summary>
internal sealed class SnapshotUpload : HttpContent
{
    private readonly BodyWriter _writeAsync;
    private readonly StallLimit _limit;

    /// <param name="length">Null if it is not known. A body without chunks costs its receiver much less.</param>
    public SnapshotUpload(BodyWriter writeAsync, StallLimit limit, long? length)
    {
        (_writeAsync, _limit, Headers.ContentLength) = (writeAsync, limit, length);
        Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
    }

    /// <summary>Known once it is sent.</summary>
    public long Bytes { get; private set; }

    /// <remarks><code>
    /// 8 bytes, big-endian: length | raftpb.Message, MsgSnap | database file
    /// </code></remarks>
    public static BodyWriter BodyOf(OutgoingSnapshot snapshot, WireDialect dialect, bool hasDatabase) => async (body, cancellationToken) =>
    {
        SnapshotFrame frame = SnapshotFrame.Around(checked((int)snapshot.Document.Length), snapshot.Message, dialect);
        foreach (ReadOnlyMemory<byte> piece in snapshot.Document.Pieces().Prepend(frame.Head).Append(frame.Tail))
            await body.WriteAsync(piece, cancellationToken);
        if (hasDatabase)
            await snapshot.WriteDatabaseAsync(body, cancellationToken);
    };

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await using var output = new StallLimitedStream(stream, _limit);
        await _writeAsync(output, cancellationToken);
        await stream.FlushAsync(cancellationToken);
        Bytes = output.WrittenBytes;
        _limit.UploadEnded();
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    // Compat: etcd does not announce the length of a whole database either.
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
    /// <summary>So that a large write on a slow link shows its progress.</summary>
    private const int PieceBytes = 128 * 1024;

    public override bool CanWrite => true;

    public long WrittenBytes { get; private set; }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        limit.Progress();
        for (int done = 0; done < buffer.Length; done += PieceBytes)
        {
            await inner.WriteAsync(buffer.Slice(done, Math.Min(PieceBytes, buffer.Length - done)), cancellationToken);
            limit.Progress();
        }
        WrittenBytes += buffer.Length;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count)
    {
        limit.Progress();
        inner.Write(buffer, offset, count);
        WrittenBytes += count;
        limit.Progress();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();
}
