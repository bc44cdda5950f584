using System.Buffers;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;

namespace Etcd.Peer.Tests.Wire;

/// <summary>Bytes that real members were seen to send (docs/formats/peer.md#message-stream, #msgapp-stream), and those that follow from the
/// format by hand.</summary>
public sealed class GoldenStreamTests
{
    // What 3.4 and 3.5 write for "no snapshot": they cannot leave it out.
    private const string NoSnapshot = "4a0a12080a02280010001800";

    [Fact]
    public void LinkHeartbeat_OnTheGeneralStream_HasTheBytesOfEtcd34() =>
        Assert.Equal("000000000000001e" + "08081000180020002800300040" + "00" + NoSnapshot + "50005800", Encode(new GeneralEncoder(WireDialect.Gogo), LinkHeartbeat.Message));

    [Fact]
    public void LinkHeartbeat_OnTheGeneralStream_HasTheBytesOfEtcd37() =>
        Assert.Equal("0000000000000002" + "0808", Encode(new GeneralEncoder(WireDialect.V37), LinkHeartbeat.Message));

    [Fact]
    public void LinkHeartbeat_OnTheAppendStream_IsOneByte() => Assert.Equal("00", Encode(new AppendEncoder(WireDialect.Gogo), LinkHeartbeat.Message));

    [Fact]
    public void Appends_ThatContinueEachOther_AreShortenedAfterTheFirst()
    {
        Message first = Append(term: 2, logTerm: 1, index: 3, commit: 3, new Entry(2, 4, EntryType.Normal, default));
        Message second = Append(term: 2, logTerm: 2, index: 4, commit: 4, new Entry(2, 5, EntryType.Normal, "ab"u8.ToArray()));
        Message commitOnly = Append(term: 2, logTerm: 2, index: 5, commit: 5);
        Message gap = Append(term: 2, logTerm: 2, index: 7, commit: 5);
        var encoder = new AppendEncoder(WireDialect.Gogo);
        Assert.Equal(
            "02" + "0000000000000026" + "0803" + "100a" + "180b" + "2002" + "2801" + "3003" + "3a06080010021804" + "4003" + NoSnapshot + "5000" + "5800",
            Encode(encoder, first));
        Assert.Equal("01" + "0000000000000001" + "000000000000000a" + "080010021805" + "22026162" + "0000000000000004", Encode(encoder, second));
        Assert.Equal("01" + "0000000000000000" + "0000000000000005", Encode(encoder, commitOnly));
        Assert.StartsWith("02", Encode(encoder, gap), StringComparison.Ordinal);
        // A message without entries leaves the index where it says that the log matches.
        Assert.StartsWith("01", Encode(encoder, Append(term: 2, logTerm: 2, index: 7, commit: 6)), StringComparison.Ordinal);
    }

    [Fact]
    public void Append_OfAnotherTermThanItsPredecessor_IsWritten_Whole()
    {
        var encoder = new AppendEncoder(WireDialect.Gogo);
        Encode(encoder, Append(term: 2, logTerm: 2, index: 3, commit: 3));
        Assert.StartsWith("02", Encode(encoder, Append(term: 3, logTerm: 2, index: 3, commit: 3)), StringComparison.Ordinal);
    }

    private static Message Append(ulong term, ulong logTerm, ulong index, ulong commit, params Entry[] entries) =>
        new() { Type = MessageType.App, To = 10, From = 11, Term = term, LogTerm = logTerm, Index = index, Commit = commit, Entries = entries };

    private static string Encode(IStreamEncoder encoder, Message message)
    {
        var output = new ArrayBufferWriter<byte>();
        int bytes = encoder.Encode(message, output);
        Assert.Equal(output.WrittenCount, bytes);
        return Convert.ToHexStringLower(output.WrittenSpan);
    }
}
