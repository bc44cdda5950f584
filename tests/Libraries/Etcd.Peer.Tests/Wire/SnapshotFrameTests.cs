using System.Buffers;
using System.Buffers.Binary;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Store.V2;

namespace Etcd.Peer.Tests.Wire;

/// <summary>A snapshot's v2 document on the wire, and the memory that it takes on its way.</summary>
public sealed class SnapshotFrameTests
{
    private static readonly Snapshot s_bare = new(new SnapshotMetadata(new ConfState { Voters = [1, 2] }, 77, 3), Data: default);
    private static readonly Message s_message = new() { Type = MessageType.Snap, From = 1, To = 2, Term = 3, Snapshot = s_bare };

    [Theory]
    [InlineData(1)]
    [InlineData(120)]
    [InlineData(20_000)]
    public void Frame_AroundTheData_IsTheWholeMessageByteForByte(int bytes)
    {
        byte[] data = [.. Enumerable.Repeat((byte)'x', bytes)];
        foreach (WireDialect dialect in Enum.GetValues<WireDialect>())
        {
            var whole = new ArrayBufferWriter<byte>();
            GeneralEncoder.WriteFrame(s_message with { Snapshot = s_bare with { Data = data } }, dialect, whole);
            SnapshotFrame frame = SnapshotFrame.Around(bytes, s_message, dialect);
            Assert.Equal(whole.WrittenSpan.ToArray(), (byte[])[.. frame.Head.Span, .. data, .. frame.Tail.Span]);
        }
    }

    // Streams in memory complete at once, so these two stay on one thread.
    [Fact]
    public async Task Upload_OfLargeValues_CopiesLittleOfThem()
    {
        var store = new V2Store();
        for (int i = 0; i < 50; i++)
            store.Set($"/1/{i}", directory: false, new string('v', 100_000), default, now: 0);
        using var cancel = new CancellationTokenSource();
        var limit = new StallLimit(cancel, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        long before = GC.GetAllocatedBytesForCurrentThread();
        var snapshot = new OutgoingSnapshot(s_message, store.Capture(), 0, static (_, _) => Task.CompletedTask, static () => { });
        using var upload = new SnapshotUpload(SnapshotUpload.BodyOf(snapshot, WireDialect.V37, hasDatabase: true), limit, length: null);
        await upload.CopyToAsync(Stream.Null);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, snapshot.Document.Length / 4);
    }

    [Fact]
    public async Task Block_JustAboveAPowerOfTwo_IsNotHeldTwice()
    {
        const int Bytes = (16 << 20) + 1000;
        byte[] frame = new byte[sizeof(ulong) + Bytes];
        BinaryPrimitives.WriteUInt64BigEndian(frame, Bytes);
        using var reader = new FrameReader(new MemoryStream(frame), TimeSpan.FromMinutes(1), CancellationToken.None);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Bytes, (await reader.ReadBlockAsync(Bytes, CancellationToken.None)).Length);
        // All blocks together: doubling from the first one would make them three times the frame.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Bytes, Bytes * 2.1);
    }
}
