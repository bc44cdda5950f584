using System.Buffers;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Tests.Http2.Support;

namespace Etcd.Http.Tests.Http2.Frames;

public sealed class FrameCutterTests
{
    /// <summary>Memory comes in pieces whose borders may lie anywhere, also between two frames.</summary>
    [Fact]
    public void Cut_PiecesOfAnySize_GiveTheSameFrames()
    {
        const int Seed = 7;
        var random = new Random(Seed);
        for (int run = 0; run < 3000; run++)
        {
            int[] payloads = [.. Enumerable.Range(0, random.Next(1, 8)).Select(_ => random.Next(0, 3))];
            byte[] frames = [.. payloads.SelectMany((bytes, i) => TestConnection.Frame(FrameType.Data, FrameFlags.None, i + 1, new byte[bytes]))];
            int cutOff = random.Next(0, 2) * random.Next(1, FrameHeader.Size); // Perhaps the last one is not whole.
            ReadOnlySequence<byte> buffer = Split(frames.AsMemory(0, frames.Length - cutOff), random);
            int whole = payloads.Length - (cutOff > 0 ? 1 : 0), wanted = random.Next(1, 10);
            var taken = new List<int>();

            SequencePosition rest = FrameCutter.Cut(buffer, Take, out bool wantsMore);

            int expected = Math.Min(whole, wanted);
            Assert.Equal(payloads[..expected], taken);
            Assert.Equal(taken.Count < wanted, wantsMore);
            Assert.Equal(payloads[..expected].Sum() + (expected * FrameHeader.Size), buffer.Slice(0, rest).Length);

            bool Take(in FrameHeader frame, ReadOnlySpan<byte> payload)
            {
                Assert.Equal(taken.Count + 1, frame.StreamId);
                taken.Add(payload.Length);
                return taken.Count < wanted;
            }
        }
    }

    private static ReadOnlySequence<byte> Split(ReadOnlyMemory<byte> bytes, Random random)
    {
        var first = new Piece(default, null);
        Piece last = first;
        while (!bytes.IsEmpty)
        {
            int length = random.Next(1, Math.Min(bytes.Length, 60) + 1);
            last = new Piece(bytes[..length], last);
            bytes = bytes[length..];
        }
        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> memory, Piece? before)
        {
            Memory = memory;
            if (before is null)
                return;
            RunningIndex = before.RunningIndex + before.Memory.Length;
            before.Next = this;
        }
    }
}
