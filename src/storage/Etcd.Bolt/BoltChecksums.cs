using Etcd.Bolt.Checksums;
using Etcd.Bolt.Pages;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Bolt;

/// <summary>Finds and handles damage in a database that was opened with <see cref="BoltOptions.ChecksumPath"/>. Thread-safe.</summary>
public sealed class BoltChecksums
{
    private readonly BoltDatabase _database;
    private readonly IFile _file;
    private readonly ChecksumFile _sums;

    internal BoltChecksums(BoltDatabase database, IFile file, ChecksumFile sums) => (_database, _file, _sums) = (database, file, sums);

    /// <summary>The file had the checksums of the state that was opened. Otherwise the database is new, or another program has written
    /// it, and it was taken as it is.</summary>
    public bool WereFound => _sums.WasFound;

    /// <summary>Neither the database nor its folder had a trace of checksums when it was opened. A lost checksum file is not enough for
    /// that, and neither is a commit on a full disk.</summary>
    public bool WereNeverKept => _sums.WasNeverKept;

    /// <summary>Memory that they take.</summary>
    public long MemoryBytes => _sums.Sums.Bytes;

    /// <summary>As the other overload, for a file that nobody has open: the bit may be one that keeps it from being opened.</summary>
    /// <exception cref="CorruptException">The file has no meta page, or is too short.</exception>
    public static IReadOnlyList<long> CorrectFlippedBits(IFileSystem files, string path, string checksumPath)
    {
        var options = new BoltOptions { InitialMapBytes = 0, LockTimeout = TimeSpan.Zero };
        using DatabaseFile file = DatabaseFile.Open(files, path, options, CancellationToken.None);
        using var sums = new ChecksumFile(files, checksumPath);
        MappedFile map = file.Map(file.Meta.SizeBytes);
        try
        {
            sums.Load(map, file.Meta);
            List<long> corrected = BitCorrection.Run(file.File, map, file.Meta, sums.Sums);
            file.File.SyncData();
            return corrected;
        }
        finally
        {
            map.Release();
        }
    }

    /// <summary>Corrects every block of 512 bytes in which exactly one bit is wrong. Reads the whole file, and commits wait.</summary>
    /// <returns>Offsets of the bytes that were changed.</returns>
    public IReadOnlyList<long> CorrectFlippedBits() =>
        _database.Writer.WriteInPlace(view => BitCorrection.Run(_file, view.Mapping, view.Meta, _sums.Sums));

    /// <summary>Verifies the next pages that are in use as the disk has them. A page that is right only in the kernel's cache is written
    /// again. Commits go on.</summary>
    /// <param name="offset">Where to begin: 0, or what the last call returned.</param>
    /// <param name="maxBytes">How much to read.</param>
    /// <param name="rewrittenPages">Pages that were written again.</param>
    /// <returns>Where to go on; null at the end of the file.</returns>
    /// <exception cref="CorruptException">A page is damaged.</exception>
    public long? Scrub(long offset, int maxBytes, out int rewrittenPages)
    {
        DatabaseWriter writer = _database.Writer;
        (BoltReadTransaction reading, PageBitmap unused) = writer.Between(_ => (_database.BeginRead(), writer.Freelist.CopyUnused()));
        using (reading)
        {
            var scrub = new DiskScrub(_file, reading.View, unused, _sums.Sums);
            long? next = scrub.Run(offset, maxBytes);
            rewrittenPages = scrub.Restorable.Count == 0 ? 0 : writer.WriteInPlace(_ => Rewrite(scrub.Restorable));
            return next;
        }
    }

    /// <summary>Takes damaged records of one bucket as they are, so that their neighbours can be read and their pages can be changed.
    /// Reads the whole file. No other thread may commit meanwhile.</summary>
    /// <param name="bucket">A top-level bucket without buckets in it.</param>
    /// <param name="remember">Gets the keys and values as they were found, before they stop counting as damaged, and how many
    /// bytes at the start of each value match their checksums. It may commit to other buckets, and throws to accept nothing.</param>
    /// <returns>How many blocks were damaged.</returns>
    /// <exception cref="CorruptException">Anything else is damaged, too.</exception>
    public unsafe int AcceptDamagedRecords(
        ReadOnlySpan<byte> bucket, Action<IReadOnlyList<(byte[] Key, byte[] Value, int SoundBytes)>> remember)
    {
        using BoltReadTransaction reading = _database.BeginRead();
        var survey = new DamageSurvey(reading.View, _sums.Sums);
        survey.Run(bucket);
        remember(survey.Records);
        return _database.Writer.Between(_ =>
        {
            foreach (long block in survey.Blocks)
                _sums.Note(block, reading.View.Mapping.Pointer + (block * BlockSums.BlockBytes), blocks: 1);
            return survey.Blocks.Count;
        });
    }

    private int Rewrite(List<(long Offset, byte[] Page)> pages)
    {
        foreach ((long offset, byte[] page) in pages)
            _file.Write(offset, page);
        return pages.Count;
    }
}
