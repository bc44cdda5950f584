using System.Buffers;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Peer.Tests.Wire;

/// <summary>What one end writes the other end reads; what is not that is refused without harm.</summary>
public sealed class StreamProperties
{
    private const ulong Local = 7, Remote = 9;

    public static TheoryData<WireDialect> Dialects => new(WireDialect.Gogo, WireDialect.Gogo36, WireDialect.V37);

    [Theory]
    [MemberData(nameof(Dialects))]
    public async Task Append_RandomMessages_ComeOutAsTheyWentIn(WireDialect dialect)
    {
        for (int seed = 0; seed < 50; seed++)
        {
            Message[] sent = RandomAppends(new Random(seed));
            var output = new ArrayBufferWriter<byte>();
            var encoder = new AppendEncoder(dialect);
            int bytes = sent.Sum(message => encoder.Encode(message, output));
            List<ReceivedMessage> received = await DecodeAsync(output.WrittenMemory, seed, StreamKind.Append);
            Assert.Equal(bytes, received.Sum(static message => message.Bytes));
            AssertSame(sent, received, seed);
        }
    }

    [Theory]
    [MemberData(nameof(Dialects))]
    public async Task General_RandomMessages_ComeOutAsTheyWentIn(WireDialect dialect)
    {
        for (int seed = 0; seed < 50; seed++)
        {
            Message[] sent = RandomAppends(new Random(seed));
            var output = new ArrayBufferWriter<byte>();
            var encoder = new GeneralEncoder(dialect);
            int bytes = sent.Sum(message => encoder.Encode(message, output));
            List<ReceivedMessage> received = await DecodeAsync(output.WrittenMemory, seed, StreamKind.General);
            Assert.Equal(bytes, received.Sum(static message => message.Bytes));
            AssertSame(sent, received, seed);
        }
    }

    [Theory]
    [InlineData(StreamKind.Append)]
    [InlineData(StreamKind.General)]
    internal async Task Read_CutAnywhere_YieldsWholeMessagesThenAnErrorOrTheEnd(StreamKind kind)
    {
        Message[] sent = RandomAppends(new Random(4));
        var output = new ArrayBufferWriter<byte>();
        IStreamEncoder encoder = kind == StreamKind.Append ? new AppendEncoder(WireDialect.Gogo) : new GeneralEncoder(WireDialect.Gogo);
        var ends = new HashSet<int> { 0 };
        foreach (Message message in sent)
        {
            encoder.Encode(message, output);
            ends.Add(output.WrittenCount);
        }
        for (int length = 0; length < Math.Min(output.WrittenCount, 3000); length++)
        {
            bool isWhole = ends.Contains(length);
            Task<List<ReceivedMessage>> decoding = DecodeAsync(output.WrittenMemory[..length], length, kind);
            if (isWhole)
                await decoding;
            else
                Assert.Equal("unexpected EOF", (await Assert.ThrowsAsync<PeerProtocolException>(() => decoding)).Message);
        }
    }

    [Theory]
    [InlineData(StreamKind.Append)]
    [InlineData(StreamKind.General)]
    internal async Task Read_RandomBytes_YieldsMessagesOrATypedError(StreamKind kind)
    {
        for (int seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = RandomFrames(random);
            try
            {
                await DecodeAsync(bytes, seed, kind);
            }
            catch (Exception e) when (e is PeerProtocolException or WireFormatException)
            {
                continue;
            }
        }
    }

    [Theory]
    [InlineData(StreamKind.Append, "02")]
    [InlineData(StreamKind.General, "")]
    internal async Task Read_ClaimedLengths_CostOnlyWhatArrives(StreamKind kind, string before)
    {
        // 512 MiB are claimed, some bytes come.
        byte[] bytes = [.. Convert.FromHexString(before + "0000000020000000"), .. new byte[100]];
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        await Assert.ThrowsAsync<PeerProtocolException>(() => DecodeAsync(bytes, seed: 1, kind, wholeReads: true));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 8 * 1024 * 1024);
    }

    [Theory]
    [InlineData(StreamKind.Append, "01" + "ffffffffffffffff")]
    [InlineData(StreamKind.Append, "01" + "0000000000100001")]
    [InlineData(StreamKind.Append, "02" + "0000000020000001")]
    [InlineData(StreamKind.Append, "03")]
    [InlineData(StreamKind.General, "ffffffffffffffff")]
    [InlineData(StreamKind.General, "0000000020000001")]
    internal async Task Read_BeyondTheLimits_IsRefusedAtOnce(StreamKind kind, string hex) =>
        await Assert.ThrowsAsync<PeerProtocolException>(() => DecodeAsync(Convert.FromHexString(hex), seed: 1, kind));

    [Fact]
    public async Task Read_SilentStream_EndsAfterTheLimit()
    {
        var never = new TricklingStream(default, new Random(1), wholeReads: true) { EndsInSilence = true };
        using var reader = new FrameReader(never, TimeSpan.FromMilliseconds(50), CancellationToken.None);
        await Assert.ThrowsAsync<PeerSilentException>(async () => await new GeneralDecoder(reader).ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Remainder_AfterAFrame_IsAllThatFollows()
    {
        byte[] rest = new byte[100_000];
        new Random(5).NextBytes(rest);
        var output = new ArrayBufferWriter<byte>();
        GeneralEncoder.WriteFrame(new Message { Type = MessageType.Snap, Index = 5 }, WireDialect.Gogo, output);
        output.Write(rest);
        using var reader = new FrameReader(new TricklingStream(output.WrittenMemory, new Random(6)), TimeSpan.FromSeconds(5), CancellationToken.None);
        Assert.Equal(5ul, (await GeneralDecoder.ReadFrameAsync(reader, 1000, CancellationToken.None)).Message.Index);
        using var copy = new MemoryStream();
        await reader.Remainder().CopyToAsync(copy, TestContext.Current.CancellationToken);
        Assert.Equal(rest, copy.ToArray());
    }

    private static async Task<List<ReceivedMessage>> DecodeAsync(ReadOnlyMemory<byte> bytes, int seed, StreamKind kind, bool wholeReads = false)
    {
        using var reader = new FrameReader(new TricklingStream(bytes, new Random(seed), wholeReads), TimeSpan.FromSeconds(30), CancellationToken.None);
        IStreamDecoder decoder = kind == StreamKind.Append ? new AppendDecoder(reader, Local, Remote) : new GeneralDecoder(reader);
        List<ReceivedMessage> received = [];
        while (await decoder.ReadAsync(CancellationToken.None) is { } message)
            received.Add(message);
        return received;
    }

    /// <summary>A leader's appends: mostly continuing each other, now and then of a new term, from further back, or only a commit.</summary>
    private static Message[] RandomAppends(Random random)
    {
        var messages = new Message[random.Next(1, 40)];
        ulong term = 1, index = (ulong)random.Next(100);
        for (int i = 0; i < messages.Length; i++)
        {
            ulong logTerm = term;
            if (random.Next(8) == 0)
                term += (ulong)random.Next(1, 3);
            if (random.Next(8) == 0)
                index = (ulong)random.Next(100);
            if (random.Next(10) == 0)
            {
                messages[i] = LinkHeartbeat.Message;
                continue;
            }
            var entries = new Entry[random.Next(4)];
            for (int entry = 0; entry < entries.Length; entry++)
            {
                byte[] data = new byte[random.Next(12) == 0 ? random.Next(100_000) : random.Next(40)];
                random.NextBytes(data);
                entries[entry] = new Entry(term, index + 1 + (ulong)entry, (EntryType)random.Next(2), data);
            }
            messages[i] = new Message
            {
                Type = MessageType.App,
                To = Local,
                From = Remote,
                Term = term,
                LogTerm = logTerm,
                Index = index,
                Entries = entries,
                Commit = (ulong)random.Next(200),
            };
            index += (ulong)entries.Length;
        }
        return messages;
    }

    /// <summary>Bytes that begin like frames, so that they get past the first check.</summary>
    private static byte[] RandomFrames(Random random)
    {
        var bytes = new List<byte>();
        for (int frame = random.Next(1, 5); frame > 0; frame--)
        {
            if (random.Next(2) == 0)
                bytes.Add((byte)random.Next(4));
            bytes.AddRange([0, 0, 0, 0, 0, 0, 0, (byte)random.Next(40)]);
            byte[] body = new byte[random.Next(40)];
            random.NextBytes(body);
            if (random.Next(2) == 0)
                body.AsSpan().Replace((byte)0x80, (byte)0x08);
            bytes.AddRange(body);
        }
        return [.. bytes];
    }

    private static void AssertSame(Message[] sent, List<ReceivedMessage> received, int seed)
    {
        Assert.Equal(sent.Length, received.Count);
        for (int i = 0; i < sent.Length; i++)
        {
            Message expected = sent[i], actual = received[i].Message;
            string where = $"seed {seed}, message {i}";
            Assert.True((expected.Type, expected.To, expected.From, expected.Term) == (actual.Type, actual.To, actual.From, actual.Term), where);
            Assert.True((expected.LogTerm, expected.Index, expected.Commit) == (actual.LogTerm, actual.Index, actual.Commit), where);
            Assert.True(expected.Entries.Count == actual.Entries.Count, where);
            for (int entry = 0; entry < expected.Entries.Count; entry++)
            {
                Entry before = expected.Entries[entry], after = actual.Entries[entry];
                Assert.True((before.Term, before.Index, before.Type) == (after.Term, after.Index, after.Type), where);
                Assert.True(before.Data.Span.SequenceEqual(after.Data.Span), where);
            }
        }
    }
}
