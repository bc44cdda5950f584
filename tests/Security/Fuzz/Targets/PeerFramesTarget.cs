using System.Buffers;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Fuzz.Targets;

/// <summary>Both streams on which members send each other raft's messages; the first byte of an input says which.</summary>
internal sealed class PeerFramesTarget : FuzzTarget
{
    private const ulong Local = 1, Remote = 2;
    private const byte Append = 0, General = 1;

    public PeerFramesTarget()
    {
        var message = new Message
        {
            Type = MessageType.App,
            To = Local,
            From = Remote,
            Term = 3,
            LogTerm = 3,
            Index = 5,
            Commit = 5,
            Entries = [new Entry(3, 6, EntryType.Normal, new byte[40]), new Entry(3, 7, EntryType.Normal, new byte[3])],
        };
        ArrayBufferWriter<byte> append = new(), general = new();
        append.Write([Append]);
        general.Write([General]);
        var encoder = new AppendEncoder(WireDialect.Gogo);
        encoder.Encode(message, append);
        encoder.Encode(message, append);
        GeneralEncoder.WriteFrame(message, WireDialect.Gogo, general);
        Samples = [append.WrittenSpan.ToArray(), general.WrittenSpan.ToArray()];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        if (input.Length == 0)
            return false;
        using var reader = new FrameReader(new MemoryStream(input, 1, input.Length - 1), TimeSpan.FromMinutes(1), CancellationToken.None);
        IStreamDecoder decoder = input[0] % 2 == Append ? new AppendDecoder(reader, Local, Remote) : new GeneralDecoder(reader);
        try
        {
            while (decoder.ReadAsync(CancellationToken.None).AsTask().GetAwaiter().GetResult() is not null)
            {
            }
            return true;
        }
        catch (Exception refused) when (refused is PeerProtocolException or WireFormatException)
        {
            return false;
        }
    }
}
