using System.Buffers.Binary;
using Etcd.Foundation.Files;
using Etcd.Simulation.Scheduling;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcd.Simulation.Faults;

/// <summary>Damages the newest segment of a log, mostly near its end, where a start must tell damage from a torn write
/// (docs/formats/disk.md#torn-tail).</summary>
internal sealed class TailDamage(IFileSystem disk, string path, SimRandom chance)
{
    private const int SectorBytes = 512, PageBytes = 4096, LengthBytes = 8;

    /// <returns>Whether a power cut may leave the same bytes (docs/recover/damage.md#limits).</returns>
    public bool Spoil(FaultKind kind)
    {
        using IFile file = disk.OpenFile(path, FileOpenMode.ReadWrite);
        byte[] content = new byte[file.Length];
        file.Read(0, content);
        var reader = new RecordReader([new Segment(file, default, path)]);
        List<WalRecord> records = [];
        while (reader.TryRead(out WalRecord record))
            records.Add(record);
        if (records.Count == 0)
            return false;
        int proved = EndOfProvedRecords(records);
        bool looksTorn = false;
        if (kind == FaultKind.FlippedBit)
            looksTorn = Flip(content, (int)records[NearEnd(records.Count)].Offset, proved);
        else
            Replace(content, proved, kind);
        file.Write(0, content);
        file.SyncData();
        return looksTorn;
    }

    /// <returns>The start of the last entry that is followed by a hard state and one more record.</returns>
    private static int EndOfProvedRecords(List<WalRecord> records)
    {
        int lastState = records.FindLastIndex(Math.Max(records.Count - 2, 0), static each => each.Type == RecordType.State);
        int entry =
            records.FindLastIndex(Math.Max(lastState, 0), static each => each.Type is RecordType.Entry or RecordType.EncryptedEntries);
        return entry < 0 ? 0 : (int)records[entry].Offset;
    }

    /// <summary>After the proved records, a record counts as torn if it has another length, or only zeros on one of its sectors.</summary>
    private bool Flip(byte[] content, int record, int proved)
    {
        long word = BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(record));
        int body = record + LengthBytes, end = body + (int)word + (word < 0 ? (int)(word >> 56) & 7 : 0), at = chance.Between(record, end);
        content[at] ^= (byte)(1 << chance.Below(8));
        return record >= proved && (at < body || Enumerable.Range(body, end - body)
            .GroupBy(static offset => offset / SectorBytes).Any(sector => sector.All(offset => content[offset] == 0)));
    }

    /// <summary>A sector or a page of the proved records turns to zeros, or gets the content of another.</summary>
    private void Replace(byte[] content, int proved, FaultKind kind)
    {
        int bytes = chance.OneOf(SectorBytes, PageBytes), whole = proved / bytes;
        if (whole == 0)
            return;
        Span<byte> spoiled = content.AsSpan(NearEnd(whole) * bytes, bytes);
        if (kind == FaultKind.ZeroedPage)
            spoiled.Clear();
        else
            content.AsSpan(chance.Below(whole) * bytes, bytes).CopyTo(spoiled);
    }

    private int NearEnd(int count) => chance.Chance(2000) ? chance.Below(count) : Math.Max(count - chance.Magnitude(1, 7), 0);
}
