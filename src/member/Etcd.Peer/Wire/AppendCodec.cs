using System.Buffers;
using System.Buffers.Binary;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Peer.Wire;

/// <summary>The <c>msgapp</c> stream, "MsgApp v2" (docs/formats/peer.md#msgapp-stream): an App message that continues the one before it is
/// sent without what its receiver knows already.</summary>
/// <remarks>Numbers are 8 bytes, big-endian.
/// <code>
/// 00                                                            link heartbeat
/// 01 | entries n | n × ( length | raftpb.Entry ) | commit       App that continues the last one, of its term
/// 02 | length | raftpb.Message                                  any other App
/// </code>
/// Both ends keep the term and the index of the last entry since the connection began, so the first message is always a 02.</remarks>
internal static class AppendFrame
{
    public const byte Heartbeat = 0, Entries = 1, Whole = 2;
}

/// <inheritdoc cref="AppendFrame"/>
internal sealed class AppendEncoder(WireDialect dialect) : IStreamEncoder
{
    // Data of an entry up to here is written together with its head; above, the pipe's own blocks are filled.
    private const int SmallEntryBytes = 2048;

    private ulong _term;
    private ulong _index;

    public int Encode(Message message, IBufferWriter<byte> output)
    {
        if (LinkHeartbeat.Is(message))
        {
            WriteByte(AppendFrame.Heartbeat, output);
            return 1;
        }
        IReadOnlyList<Entry> entries = message.Entries;
        if (_index == message.Index && _term == message.LogTerm && message.LogTerm == message.Term)
        {
            _index += (ulong)entries.Count;
            return WriteEntries(entries, message.Commit, output);
        }
        _term = message.Term;
        _index = entries.Count > 0 ? entries[^1].Index : message.Index;
        WriteByte(AppendFrame.Whole, output);
        return 1 + GeneralEncoder.WriteFrame(message, dialect, output);
    }

    private int WriteEntries(IReadOnlyList<Entry> entries, ulong commit, IBufferWriter<byte> output)
    {
        WriteByte(AppendFrame.Entries, output);
        WriteNumber((ulong)entries.Count, output);
        int bytes = 1 + sizeof(ulong) + sizeof(ulong);
        for (int i = 0; i < entries.Count; i++)
            bytes += WriteEntry(entries[i], output);
        WriteNumber(commit, output);
        return bytes;
    }

    private int WriteEntry(in Entry entry, IBufferWriter<byte> output)
    {
        int size = EntryCodec.Size(entry, dialect);
        bool isSmall = entry.Data.Length <= SmallEntryBytes;
        int headBytes = sizeof(ulong) + size - (isSmall ? 0 : entry.Data.Length);
        Span<byte> head = output.GetSpan(headBytes)[..headBytes];
        BinaryPrimitives.WriteUInt64BigEndian(head, (ulong)size);
        var writer = new WireWriter(head[sizeof(ulong)..]);
        EntryCodec.WriteHead(entry, dialect, ref writer);
        if (isSmall)
            writer.WriteRaw(entry.Data.Span);
        output.Advance(headBytes);
        if (!isSmall)
            output.Write(entry.Data.Span);
        return sizeof(ulong) + size;
    }

    private static void WriteByte(byte value, IBufferWriter<byte> output)
    {
        output.GetSpan(1)[0] = value;
        output.Advance(1);
    }

    private static void WriteNumber(ulong value, IBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), value);
        output.Advance(sizeof(ulong));
    }
}

/// <inheritdoc cref="AppendFrame"/>
/// <param name="input">What the other member writes.</param>
/// <param name="local">This member, to whom short messages are addressed.</param>
/// <param name="remote">The other one, from whom they come.</param>
internal sealed class AppendDecoder(FrameReader input, ulong local, ulong remote) : IStreamDecoder
{
    // A leader packs 1 MiB of entries into a message, and an entry takes at least a few bytes.
    private const int MaxEntries = 1 << 20;
    // The list has room for this many before they have arrived.
    private const int BelievedEntries = 1024;

    private ulong _term;
    private ulong _index;

    public async ValueTask<ReceivedMessage?> ReadAsync(CancellationToken cancellationToken)
    {
        if (!await input.TryFillAsync(1, cancellationToken))
            return null;
        byte type = input.Take(1).Span[0];
        return type switch
        {
            AppendFrame.Heartbeat => new ReceivedMessage(LinkHeartbeat.Message, 1),
            AppendFrame.Entries => await ReadEntriesAsync(cancellationToken),
            AppendFrame.Whole => await ReadWholeAsync(cancellationToken),
            _ => throw new PeerProtocolException($"failed to parse type {type} in msgappv2 stream"),
        };
    }

    private async ValueTask<ReceivedMessage> ReadEntriesAsync(CancellationToken cancellationToken)
    {
        ulong count = await input.ReadNumberAsync(cancellationToken);
        if (count > MaxEntries)
            throw new PeerProtocolException($"a message claims {count} entries, at most {MaxEntries} are read");
        var entries = new List<Entry>((int)Math.Min(count, BelievedEntries));
        long bytes = 1 + sizeof(ulong) + sizeof(ulong);
        for (ulong i = 0; i < count; i++)
        {
            if (!input.TryTakeBlock(out ReadOnlyMemory<byte> entry))
                entry = await input.ReadBlockAsync(GeneralDecoder.MaxMessageBytes, cancellationToken);
            bytes += sizeof(ulong) + entry.Length;
            if (bytes > GeneralDecoder.MaxMessageBytes)
                throw new PeerProtocolException("rafthttp: error limit exceeded");
            entries.Add(EntryCodec.Read(entry));
        }
        ulong commit = await input.ReadNumberAsync(cancellationToken);
        var message = new Message
        {
            Type = MessageType.App,
            From = remote,
            To = local,
            Term = _term,
            LogTerm = _term,
            Index = _index,
            Entries = entries,
            Commit = commit,
        };
        _index += count;
        return new ReceivedMessage(message, bytes);
    }

    private async ValueTask<ReceivedMessage> ReadWholeAsync(CancellationToken cancellationToken)
    {
        ReceivedMessage received = await GeneralDecoder.ReadFrameAsync(input, GeneralDecoder.MaxMessageBytes, cancellationToken);
        Message message = received.Message;
        _term = message.Term;
        _index = message.Entries.Count > 0 ? message.Entries[^1].Index : message.Index;
        return received with { Bytes = received.Bytes + 1 };
    }
}
