using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Bolt.Checksums;

/// <summary>Keeps the <see cref="BlockSums"/> of a database in a file beside it (docs/formats/checksums.md). The writer's.</summary>
/// <remarks><code>
/// sector 0       | "etcdsums" | version | block size | tag before the commit | tag after it | its id | zeros | CRC |
/// sector 1 + n   | sums of blocks 127 n to 127 n + 126                                                       | CRC |
/// </code>
/// A commit changes only sums of pages that were free, so the file is right for the states before and after it, whichever a crash leaves.
/// The meta page carries the tag, and every other program's commit erases it.</remarks>
internal sealed unsafe class ChecksumFile(IFileSystem files, string path) : IDisposable
{
    private const uint Version = 1;
    private const int SectorBytes = 512, SectorSums = 127, CrcOffset = SectorBytes - sizeof(uint);
    private const int VersionOffset = 8, BlockSizeOffset = 12, TagBeforeOffset = 16, TagAfterOffset = 24, TransactionOffset = 32;
    private const int SectorsAtOnce = 64, BytesAtOnce = SectorsAtOnce * SectorSums * BlockSums.BlockBytes;

    private readonly PageBitmap _changed = new();
    private readonly byte[] _buffer = new byte[SectorsAtOnce * SectorBytes];
    private IFile? _file;
    private ulong _tag;

    // The file has the sums of the last commit, and says so.
    private bool _isCurrent;

    public BlockSums Sums { get; } = new();

    /// <summary>The sums were read from the file. Otherwise the database was taken as it is.</summary>
    public bool WasFound { get; private set; }

    /// <summary>The database had no tag when it was opened, and there was no file.</summary>
    public bool WasNeverKept { get; private set; }

    /// <summary>The sums are those of a copy that has not taken the database's place yet, and stay in memory until it has.</summary>
    public bool IsHeldBack { get; set; }

    public string Path => path;

    private static ReadOnlySpan<byte> Magic => "etcdsums"u8;

    /// <summary>Reads the sums of a state. Those that the file lacks are computed.</summary>
    public void Load(MappedFile database, Meta meta)
    {
        long blocks = meta.SizeBytes / BlockSums.BlockBytes, sectors = (blocks + SectorSums - 1) / SectorSums;
        Sums.Grow(sectors * SectorSums);
        using IFile? file = meta.Tag != 0 && files.FileExists(path) ? files.OpenFile(path, FileOpenMode.Read) : null;
        _isCurrent = WasFound = file is not null && BelongsTo(file, meta);
        WasNeverKept = meta.Tag == 0 && !files.FileExists(path);
        _tag = meta.Tag;
        for (long sector = 0; sector < sectors; sector++)
        {
            if (sector % SectorsAtOnce == 0)
                _buffer.AsSpan(WasFound ? file!.Read((1 + sector) * SectorBytes, _buffer) : 0).Clear();
            ReadOnlySpan<byte> stored = _buffer.AsSpan((int)(sector % SectorsAtOnce) * SectorBytes, SectorBytes);
            long first = sector * SectorSums;
            if (!WasFound && sector % SectorsAtOnce == 0)
                database.PrefetchForPass(first * BlockSums.BlockBytes, 2 * BytesAtOnce, meta.SizeBytes);
            if (!WasFound || !IsWhole(stored, 1 + sector))
            {
                Note(first, database.Pointer + (first * BlockSums.BlockBytes), Math.Min(SectorSums, blocks - first));
                continue;
            }
            ReadOnlySpan<uint> sums = MemoryMarshal.Cast<byte, uint>(stored);
            for (int i = 0; i < SectorSums; i++)
                Sums[first + i] = sums[i];
        }
    }

    /// <summary>Takes the sums of whole blocks that are, or are about to be, in the database.</summary>
    public void Note(long first, byte* bytes, long blocks)
    {
        long lastSector = (first + blocks - 1) / SectorSums;
        Sums.Grow((lastSector + 1) * SectorSums);
        Sums.Set(first, bytes, blocks);
        for (long sector = first / SectorSums; sector <= lastSector; sector++)
            _changed.Add((ulong)sector);
        // FNV-1a, so that the tag depends on all that was ever written: two members' files differ in it when they differ at all.
        for (long block = first; block < first + blocks; block++)
            _tag = (_tag ^ Sums[block]) * 0x100000001B3;
    }

    /// <summary>Writes the sums that have changed. <see cref="Sync"/> comes before the meta page.</summary>
    /// <param name="before">The tag of the last commit.</param>
    /// <param name="transactionId">The id of this commit.</param>
    /// <returns>The tag for the meta page; 0 if the disk is full. The commit then goes on without the file, for it may be the one that
    /// makes room.</returns>
    public ulong Write(ulong before, ulong transactionId)
    {
        if (IsHeldBack)
            return 0;
        ulong tag = _tag | 1;
        try
        {
            _file ??= Create();
            WriteChanged(_file);
            // Sectors of an earlier commit that are written only with this one may not survive a crash that the header survives.
            WriteHeader(_file, _isCurrent ? before : tag, tag, transactionId);
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            _isCurrent = false;
            return 0;
        }
        _changed.Clear();
        _isCurrent = true;
        return tag;
    }

    public void Sync()
    {
        if (_isCurrent)
            _file!.SyncData();
    }

    public void Dispose() => _file?.Dispose();

    // The number is included so that a sector in the wrong place does not count.
    private static uint CrcOf(ReadOnlySpan<byte> sector, long number) => Crc32C.Update((uint)number, sector[..CrcOffset]);

    private static bool IsWhole(ReadOnlySpan<byte> sector, long number) =>
        BinaryPrimitives.ReadUInt32LittleEndian(sector[CrcOffset..]) == CrcOf(sector, number);

    private static void Finish(Span<byte> sector, long number) =>
        BinaryPrimitives.WriteUInt32LittleEndian(sector[CrcOffset..], CrcOf(sector, number));

    /// <remarks>A torn write of a later commit without checksums can leave the tag in place.</remarks>
    private static bool BelongsTo(IFile file, Meta meta)
    {
        Span<byte> header = stackalloc byte[SectorBytes];
        return file.Read(0, header) == SectorBytes && IsWhole(header, 0) && header.StartsWith(Magic)
            && BinaryPrimitives.ReadUInt32LittleEndian(header[VersionOffset..]) == Version
            // Stored by sharp.6: a header whose transaction id is 0.
            && BinaryPrimitives.ReadUInt64LittleEndian(header[TransactionOffset..]) is var last && (last == 0 || meta.TransactionId <= last)
            && (BinaryPrimitives.ReadUInt64LittleEndian(header[TagBeforeOffset..]) == meta.Tag
                || BinaryPrimitives.ReadUInt64LittleEndian(header[TagAfterOffset..]) == meta.Tag);
    }

    private static void WriteHeader(IFile file, ulong before, ulong after, ulong transactionId)
    {
        Span<byte> header = stackalloc byte[SectorBytes];
        header.Clear();
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt32LittleEndian(header[VersionOffset..], Version);
        BinaryPrimitives.WriteUInt32LittleEndian(header[BlockSizeOffset..], BlockSums.BlockBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(header[TagBeforeOffset..], before);
        BinaryPrimitives.WriteUInt64LittleEndian(header[TagAfterOffset..], after);
        BinaryPrimitives.WriteUInt64LittleEndian(header[TransactionOffset..], transactionId);
        Finish(header, 0);
        file.Write(0, header);
    }

    private IFile Create()
    {
        IFile file = files.OpenFile(path, WasFound ? FileOpenMode.OpenOrCreate : FileOpenMode.Truncate);
        try
        {
            if (!WasFound)
                files.SyncDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path))!);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void WriteChanged(IFile file)
    {
        long first = 0, written = 0;
        int filled = 0;
        foreach (long sector in _changed.Members().Select(static member => (long)member))
        {
            if (filled == SectorsAtOnce || sector != first + filled)
            {
                Flush();
                (first, filled) = (sector, 0);
            }
            Span<byte> bytes = _buffer.AsSpan(filled++ * SectorBytes, SectorBytes);
            Span<uint> sums = MemoryMarshal.Cast<byte, uint>(bytes);
            for (int i = 0; i < SectorSums; i++)
                sums[i] = Sums[(sector * SectorSums) + i];
            Finish(bytes, 1 + sector);
            // All sums of a large database at once would hold up the syncs of the log.
            if ((written += SectorBytes) % BulkWriter.UnsyncedBytes == 0)
                file.SyncData();
        }
        Flush();

        void Flush()
        {
            if (filled > 0)
                file.Write((1 + first) * SectorBytes, _buffer.AsSpan(0, filled * SectorBytes));
        }
    }
}
