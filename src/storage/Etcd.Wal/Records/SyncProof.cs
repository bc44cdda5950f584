using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Wal.Segments;

namespace Etcd.Wal.Records;

/// <summary>Tells a hole in synced records from a torn write (docs/formats/disk.md#torn-tail).</summary>
/// <remarks>Every etcd writes a batch as entries and then a hard state, and syncs it before it writes anything else. So an entry, a hard
/// state and one more record prove that a sync has ended after that entry was written. A power cut leaves no hole before it.</remarks>
internal static class SyncProof
{
    /// <summary>The last record may end in zeros, and a torn one may reach far beyond what was written.</summary>
    private const int ZeroTailBytes = 16 << 20;

    /// <summary>Looks at the intact records that follow the place where a segment's readable records end.</summary>
    /// <param name="endOfData">The end of the segment's last byte that is not zero.</param>
    /// <param name="last">The last hard state before that place.</param>
    /// <param name="tag">Its <see cref="StateTag"/>. Bytes in a value may look like records, but do not have this.</param>
    /// <returns>The offset of a record that was written after such a sync; null if there is none.</returns>
    public static long? Find(Segment segment, long end, long endOfData, in HardState last, ulong tag)
    {
        var window = new FileWindow(segment.File);
        int used = (int)Math.Min(endOfData - end, Array.MaxLength - ZeroTailBytes);
        if (used == 0)
            return null;
        ReadOnlySpan<byte> rest = window.Slice(end, (int)Math.Min(window.Length - end, used + ZeroTailBytes)).Span;
        // The torn record may still say what it is, and how long.
        bool hasEntry = DamageExam.TryFrame(rest, 0, out RecordHead torn, out int at) && IsEntry(torn);
        for (long budget = (long)DamageExam.ScanBudgetFactor * used; at < used && budget > 0;)
        {
            if (!DamageExam.TryFrame(rest, at, out RecordHead head, out int next)
                || !DamageExam.TryFrame(rest, next, out RecordHead following, out int after))
            {
                at += FrameLength.Size;
                continue;
            }
            budget -= after - next;
            if (!following.IsIntact(rest[(next + FrameLength.Size)..], head.Crc))
            {
                at += FrameLength.Size;
                continue;
            }
            hasEntry |= IsEntry(head);
            if (hasEntry && head.Type == RecordType.State && Continues(rest[(at + FrameLength.Size)..next], head, last, tag))
                return end + next;
            at = next;
        }
        return null;
    }

    private static bool IsEntry(in RecordHead head) => head.Type is RecordType.Entry or RecordType.EncryptedEntries;

    private static bool Continues(ReadOnlySpan<byte> record, in RecordHead head, in HardState last, ulong tag)
    {
        try
        {
            ReadOnlySpan<byte> data = record.Slice(head.DataOffset, (int)head.DataBytes);
            HardState state = HardStateCodec.Read(data);
            return state.Term >= last.Term && state.Commit >= last.Commit && (tag == StateTag.None || StateTag.Read(data) == tag);
        }
        catch (WireFormatException)
        {
            return false;
        }
    }
}
