using System.Buffers.Binary;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

public sealed class ChecksumTests
{
    private const string Db = "/db", Sums = "/checksums";
    private const int PageBytes = 1024, Records = 120, ValueBytes = 100, TagOffset = 80;

    [Fact]
    public void AnyFlippedBit_IsNeverRead_AndIsCorrected()
    {
        CrashDisk disk = Filled();
        byte[] sound = disk.ReadAllBytes(Db);
        using BoltDatabase database = Open(disk);
        int noticed = 0;
        for (int at = 2 * PageBytes; at < database.SizeBytes; at += 7)
        {
            Overwrite(disk, Db, at, (byte)(sound[at] ^ (1 << (at % 8))));
            noticed += ReadAll(database) ? 0 : 1;
            Assert.Equal([at], database.Checksums!.CorrectFlippedBits());
        }
        Assert.Equal(sound, disk.ReadAllBytes(Db));
        Assert.InRange(noticed, Records * ValueBytes / 7, int.MaxValue);
    }

    [Fact]
    public void UpdateCrc_OfValuesOfAnyLength_IsThatOfTheirBytes_OrReportsDamage()
    {
        var (disk, random) = (new CrashDisk(1), new Random(1));
        byte[][] values = [.. Enumerable.Range(0, 40).Select(record => random.GetItems<byte>([1, 2, 255], record * record * 3))];
        using BoltDatabase database = Open(disk);
        using (BoltWriteTransaction write = database.BeginWrite())
        {
            for (int record = 0; record < values.Length; record++)
                write.CreateBucketIfMissing("b"u8).Put(KeyOf(record), values[record]);
            write.Commit();
        }
        uint wanted = values.Aggregate(0u, static (crc, value) => Crc32C.Update(crc, value));
        byte[] sound = disk.ReadAllBytes(Db);
        Assert.Equal(wanted, Hash());

        foreach (byte[] value in values[3..])
        {
            int last = sound.AsSpan().IndexOf(value) + value.Length - 1;
            Overwrite(disk, Db, last, 0);
            Assert.Throws<CorruptException>(() => Hash());
            Overwrite(disk, Db, last, sound[last]);
        }

        uint Hash()
        {
            using BoltReadTransaction read = database.BeginRead();
            BoltCursor cursor = read.Bucket("b"u8).Cursor();
            uint crc = 0;
            for (bool found = cursor.First(); found; found = cursor.Next())
                crc = cursor.UpdateCrc(crc, cursor.Value);
            return crc;
        }
    }

    [Fact]
    public void FourFlippedBits_AreNotTakenForOne()
    {
        CrashDisk disk = Filled();
        int at = PlaceOf(disk, record: 50);
        Overwrite(disk, Db, at, (byte)(disk.ReadAllBytes(Db)[at] ^ 0x0F));
        Assert.Empty(BoltChecksums.CorrectFlippedBits(disk, Db, Sums));
    }

    [Fact]
    public void DamagedPage_IsNotRewritten_Copied_OrPassedByTheScrubber()
    {
        CrashDisk disk = Filled();
        List<CorruptException> reports = [];
        using BoltDatabase database =
            BoltDatabase.Open(disk, Db, new BoltOptions { ChecksumPath = Sums, InitialMapBytes = 0, Damaged = reports.Add });
        Overwrite(disk, Db, PlaceOf(disk, Records - 1), 0xEE);
        Assert.Throws<CorruptException>(() => Put(database, Records));
        Assert.Throws<CorruptException>(() => database.CompactTo("/copy"));
        using BoltSnapshot snapshot = database.BeginSnapshot();
        Assert.Throws<CorruptException>(() => snapshot.Read(new byte[database.SizeBytes]));
        Assert.Throws<CorruptException>(() => database.Checksums!.Scrub(0, int.MaxValue, out _));
        Assert.Equal(4, reports.Count);
    }

    [Fact]
    public void Scrub_PageThatIsRightOnlyInTheCache_IsWrittenAgain()
    {
        var disk = new StaleDisk(Filled());
        using BoltDatabase database = Open(disk);
        disk.WrongOffset = PlaceOf(disk.Inner, record: 50);
        int rewritten = 0;
        for (long? offset = 0; offset is { } next;)
        {
            offset = database.Checksums!.Scrub(next, 3 * PageBytes, out int pages);
            rewritten += pages;
        }
        Assert.Equal((1, null), (rewritten, disk.WrongOffset));
        Assert.True(ReadAll(database));
    }

    [Fact]
    public void AcceptDamagedRecords_NamesThoseInTheBlock_AndLetsCommitsGoOn()
    {
        CrashDisk disk = Filled();
        Overwrite(disk, Db, PlaceOf(disk, Records - 1), 0xEE);
        using (BoltDatabase database = Open(disk))
        {
            List<int> named = [];
            database.Checksums!.AcceptDamagedRecords(
                "b"u8, records => named.AddRange(records.Select(static record => BinaryPrimitives.ReadInt32BigEndian(record.Key))));
            Assert.Contains(Records - 1, named);
            Assert.InRange(named.Count, 1, 6);
            Put(database, Records);
        }
        using BoltDatabase again = Open(disk);
        Assert.Null(again.Checksums!.Scrub(0, int.MaxValue, out _));
    }

    [Fact]
    public void AcceptDamagedRecords_ZeroedPage_IsRejected()
    {
        CrashDisk disk = Filled();
        using BoltDatabase database = Open(disk);
        Overwrite(disk, Db, PlaceOf(disk, record: 50) / PageBytes * PageBytes, new byte[PageBytes]);
        Assert.Throws<CorruptException>(() => database.Checksums!.AcceptDamagedRecords("b"u8, static _ => Assert.Fail("nothing is named")));
    }

    [Fact]
    public void PowerCut_AtAnyOperation_IsNeverTakenForDamage()
    {
        int found = 0;
        for (int cut = 0; cut < 150; cut++)
        {
            CrashDisk disk = Filled();
            int left = cut / 3;
            disk.Fault = _ => left-- == 0 ? DiskFault.PowerCut : DiskFault.None;
            Assert.ThrowsAny<IOException>(() =>
            {
                using BoltDatabase database = Open(disk);
                for (int record = Records; record < 2 * Records; record++)
                    Put(database, record);
            });
            using BoltDatabase next = Open(disk.AfterPowerCut(cut));
            Assert.True(ReadAll(next));
            Assert.Null(next.Checksums!.Scrub(0, int.MaxValue, out _));
            found += next.Checksums.WereFound ? 1 : 0;
        }
        Assert.InRange(found, 120, 150); // The others had their header garbled.
    }

    [Fact]
    public void ProgramWithoutChecksums_HasCommitted_TheFileIsTakenAsItIs()
    {
        CrashDisk disk = Filled();
        using (BoltDatabase other = BoltDatabase.Open(disk, Db, new BoltOptions { InitialMapBytes = 0 }))
            Put(other, Records);
        using (BoltDatabase database = Open(disk))
        {
            Assert.False(database.Checksums!.WereFound);
            Assert.True(ReadAll(database));
            Put(database, Records + 1);
        }
        using BoltDatabase again = Open(disk);
        Assert.True(again.Checksums!.WereFound);
    }

    [Fact]
    public void DamagedChecksums_DoNotBlameTheDatabase()
    {
        int length = Filled().ReadAllBytes(Sums).Length;
        for (int at = 0; at < length; at += 13)
        {
            CrashDisk disk = Filled();
            Overwrite(disk, Sums, at, (byte)~disk.ReadAllBytes(Sums)[at]);
            using BoltDatabase database = Open(disk);
            Assert.True(ReadAll(database));
        }
    }

    [Fact]
    public void FullDisk_CommitsGoOnWithoutTheFile_WhichIsWrittenWhenThereIsRoom()
    {
        CrashDisk disk = Filled();
        disk.DeleteFile(Sums);
        disk.CapacityBytes = disk.UsedBytes;
        using (BoltDatabase database = Open(disk))
        {
            Put(database, 0);
            disk.CapacityBytes = long.MaxValue;
            Put(database, 1);
        }
        Overwrite(disk, Db, PlaceOf(disk, record: 50), 0xEE);
        using BoltDatabase again = Open(disk);
        Assert.False(ReadAll(again));
    }

    /// <summary>The files were written by the first version of the format. Never replace them.</summary>
    /// <summary>The meta page's own checksum does not cover the tag, so a power cut can leave a new page with the old tag.</summary>
    [Fact]
    public void CommitsWithoutChecksums_ThatLeaveTheOldTagInPlace_AreNotDamage()
    {
        CrashDisk disk = Filled();
        byte[] before = disk.ReadAllBytes(Db);
        using (var other = BoltDatabase.Open(disk, Db, new BoltOptions { InitialMapBytes = 0 }))
        {
            Put(other, Records);
            Put(other, Records + 1);
        }
        foreach (int tag in new[] { TagOffset, PageBytes + TagOffset })
            Overwrite(disk, Db, tag, before[tag..(tag + sizeof(ulong))]);

        using BoltDatabase database = Open(disk);

        Assert.Equal((false, true), (database.Checksums!.WereFound, ReadAll(database)));
    }

    [Theory]
    [InlineData("checksums-1")]
    [InlineData("checksums-1-transaction")]
    public void GoldenFiles_OfVersion1_Verify_AndShowDamage(string folder)
    {
        var disk = new CrashDisk(1);
        foreach (string name in new[] { Db, Sums })
            disk.Install(name, File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Golden", folder + name)));
        using BoltDatabase database = Open(disk);
        Assert.True(database.Checksums!.WereFound && ReadAll(database));
        Overwrite(disk, Db, PlaceOf(disk, record: 50), 0xEE);
        Assert.False(ReadAll(database));
    }

    private static BoltDatabase Open(IFileSystem disk) =>
        BoltDatabase.Open(disk, Db, new BoltOptions { InitialMapBytes = 0, PageSizeBytes = PageBytes, ChecksumPath = Sums });

    private static CrashDisk Filled()
    {
        var disk = new CrashDisk(1);
        using BoltDatabase database = Open(disk);
        Put(database, [.. Enumerable.Range(0, Records)]);
        return disk;
    }

    private static byte[] KeyOf(int record)
    {
        byte[] key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, record);
        return key;
    }

    private static byte[] ValueOf(int record) => System.Text.Encoding.ASCII.GetBytes($"<{record}>".PadRight(ValueBytes, '.'));

    private static int PlaceOf(CrashDisk disk, int record) => disk.ReadAllBytes(Db).AsSpan().IndexOf(ValueOf(record)) + (ValueBytes / 2);

    private static void Put(BoltDatabase database, params int[] records)
    {
        using BoltWriteTransaction write = database.BeginWrite();
        BoltWriteBucket bucket = write.CreateBucketIfMissing("b"u8);
        foreach (int record in records)
            bucket.Put(KeyOf(record), ValueOf(record));
        write.Commit();
    }

    private static void Overwrite(CrashDisk disk, string path, long at, params byte[] bytes)
    {
        using IFile file = disk.OpenFile(path, FileOpenMode.ReadWrite);
        file.Write(at, bytes);
    }

    /// <summary>Reads in every way, and fails the test at a wrong or missing record.</summary>
    /// <returns>False if any read reported damage.</returns>
    private static bool ReadAll(BoltDatabase database)
    {
        using BoltReadTransaction read = database.BeginRead();
        bool isSound = true;
        for (int record = 0; record < Records; record++)
            Try(bucket => Assert.True(bucket.AsWriteOnce().TryGet(KeyOf(record), out var value) && value.SequenceEqual(ValueOf(record))));
        Try(static bucket =>
        {
            BoltCursor cursor = bucket.Cursor();
            for (int record = 0; record < Records; record++)
                Assert.True((record == 0 ? cursor.First() : cursor.Next()) && cursor.Value.SequenceEqual(ValueOf(record)));
        });
        return isSound;

        void Try(Action<BoltBucket> check)
        {
            try
            {
                check(read.Bucket("b"u8));
            }
            catch (CorruptException)
            {
                isSound = false;
            }
        }
    }
}
