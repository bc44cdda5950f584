using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>Pages that move while the database is in use: nobody sees a difference, and the file becomes shorter.</summary>
public sealed class PackingTests
{
    private const string Db = "/db";
    private const int PageBytes = 1024;

    private static BoltOptions Options(bool noFreelistSync = true) => new() { InitialMapBytes = 0, NoFreelistSync = noFreelistSync, PageSizeBytes = PageBytes };

    public static TheoryData<int, bool> Runs()
    {
        var runs = new TheoryData<int, bool>();
        for (int seed = 1; seed <= 10; seed++)
            runs.Add(seed, seed % 3 != 0);
        return runs;
    }

    [Theory, SystemTest]
    [MemberData(nameof(Runs))]
    public void RandomTransactions_WithMovingPages_MatchTheTwin(int seed, bool noFreelistSync)
    {
        var random = new Random(seed);
        var disk = new CrashDisk(seed);
        var twin = new Twin();
        List<(BoltReadTransaction Read, Twin Expected)> readers = [];
        BoltDatabase database = BoltDatabase.Open(disk, Db, Options(noFreelistSync));
        using var packer = new BoltPacker();
        for (int i = 0; i < 100; i++)
        {
            if (random.Next(6) == 0)
                Begin(packer, database, fillsUp: random.Next(2) == 0);
            using (BoltReadTransaction reading = database.BeginRead())
                packer.Find(reading, random.Next(1, 20));
            Twin next = twin.Clone();
            using (BoltWriteTransaction write = database.BeginWrite())
            {
                if (random.Next(3) != 0)
                    RandomChanges.Make(random, write, next, puts: i % 50 < 25 ? 80 : 20);
                packer.Move(write);
                if (random.Next(8) != 0)
                {
                    write.Commit();
                    twin = next;
                }
            }
            database.CutFile(i % 2 == 0 ? long.MaxValue : 8192);
            Assert.True(database.Check().Count == 0, $"seed {seed}, step {i}: {string.Join('\n', database.Check())}");
            Assert.Equal(twin, Twin.Of(database));
            if (random.Next(4) == 0)
                readers.Add((database.BeginRead(), twin));
            foreach ((BoltReadTransaction read, Twin expected) in readers)
                Assert.Equal(expected, Twin.Of(read));
            if (random.Next(3) == 0)
                Leave(readers, random.Next(readers.Count + 1));
            if (random.Next(25) != 0)
                continue;
            Leave(readers, readers.Count);
            database.Dispose();
            database = BoltDatabase.Open(disk, Db, Options(noFreelistSync));
            Assert.Equal(twin, Twin.Of(database));
        }
        Leave(readers, readers.Count);
        database.Dispose();
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void PowerCut_BeforeEveryOperation_LeavesAnAcknowledgedState(int seed, bool noFreelistSync)
    {
        var random = new Random(seed);
        var disk = new CrashDisk(seed);
        Twin acknowledged = new(), inFlight = acknowledged;
        int cuts = 0;
        using BoltDatabase database = BoltDatabase.Open(disk, Db, Options(noFreelistSync));
        disk.Fault = operation =>
        {
            foreach (UnsyncedFates fates in (ReadOnlySpan<UnsyncedFates>)[UnsyncedFates.Dropped, UnsyncedFates.Kept, UnsyncedFates.All])
            {
                using BoltDatabase found = BoltDatabase.Open(disk.AfterPowerCut((int)operation.Ordinal, fates), Db, Options(noFreelistSync));
                Assert.True(found.Check().Count == 0, $"seed {seed}, before {operation}, {fates}: {string.Join('\n', found.Check())}");
                var content = Twin.Of(found);
                Assert.True(content.Equals(acknowledged) || content.Equals(inFlight), $"seed {seed}, before {operation}, {fates}: neither the last state nor the one before");
                cuts++;
            }
            return DiskFault.None;
        };
        using var packer = new BoltPacker();
        long longest = 0;
        int cutOff = 0;
        for (int i = 0; i < 40; i++)
        {
            if (i % 10 == 5)
                Begin(packer, database, fillsUp: i % 20 == 5);
            using (BoltReadTransaction reading = database.BeginRead())
                packer.Find(reading, 8);
            Twin next = acknowledged.Clone();
            using BoltWriteTransaction write = database.BeginWrite();
            if (i % 10 < 4)
                RandomChanges.Make(random, write, next, puts: 80);
            else if (i % 10 == 4 && next.Entries.FirstOrDefault().Key is { } name && next.Delete(name))
                write.DeleteBucket(name); // Its pages are what the others move to.
            packer.Move(write);
            inFlight = next;
            write.Commit();
            acknowledged = next;
            database.CutFile();
            cutOff += database.SizeBytes < longest ? 1 : 0;
            longest = database.SizeBytes;
        }
        disk.Fault = null;
        Assert.True(cutOff > 2, $"the database became shorter only {cutOff} times");
        Assert.True(cuts > 300, $"only {cuts} power cuts");
    }

    /// <summary>A damaged meta page sends the next open to the older one, whose pages must not have been cut off or used again.</summary>
    [Fact]
    public void NewestMetaPageDamaged_AfterAnyStep_TheOneBeforeIsWhole()
    {
        var disk = new CrashDisk(1);
        using BoltDatabase database = BoltDatabase.Open(disk, Db, Options());
        Fill(database, keys: 3000, keepEvery: 1);
        Fill(database, keys: 3000, keepEvery: 8);
        var content = Twin.Of(database);
        long full = disk.ReadAllBytes(Db).Length;
        Pack(database, fillsUp: true, afterEachStep: () =>
        {
            byte[] file = disk.ReadAllBytes(Db);
            file.AsSpan((int)(database.Statistics.TransactionId % 2) * PageBytes, PageBytes).Clear();
            var other = new CrashDisk(2);
            other.Install(Db, file);
            using BoltDatabase older = BoltDatabase.Open(other, Db, Options());
            Assert.Equal(database.Statistics.TransactionId - 1, older.Statistics.TransactionId);
            Assert.Empty(older.Check());
            Assert.Equal(content, Twin.Of(older));
        });
        Assert.True(disk.ReadAllBytes(Db).Length < full / 2, "the file was not cut");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Pack_MostIsDeleted_GivesTheFileBack(bool fillsUp)
    {
        var disk = new CrashDisk(1);
        using BoltDatabase database = BoltDatabase.Open(disk, Db, Options());
        Fill(database, keys: 6000, keepEvery: 1);
        long full = disk.ReadAllBytes(Db).Length;
        Fill(database, keys: 6000, keepEvery: 8);
        var content = Twin.Of(database);
        BoltReadTransaction old = database.BeginRead();

        Pack(database, fillsUp);
        Assert.Equal(content, Twin.Of(old)); // Sent to somebody at this moment, for example.
        Assert.True(disk.ReadAllBytes(Db).Length >= old.SizeBytes, "the file was cut under a reader");
        old.Dispose();
        Pack(database, fillsUp);

        Assert.Equal(content, Twin.Of(database));
        Assert.Empty(database.Check());
        long packed = disk.ReadAllBytes(Db).Length;
        Assert.True(packed < full / (fillsUp ? 6 : 2), $"{full} bytes became {packed}");
        Assert.True(database.SizeBytes <= packed, $"{database.SizeBytes} bytes in a file of {packed}");
        if (!fillsUp)
            return;
        database.CompactTo("/copy");
        using BoltDatabase copy = BoltDatabase.Open(disk, "/copy", Options());
        Assert.True(database.SizeBytes < copy.SizeBytes * 1.2, $"packed to {database.SizeBytes} bytes, a copy has {copy.SizeBytes}");
    }

    [Fact]
    public void Move_DiskFull_LosesNothingAndGoesOn()
    {
        var disk = new CrashDisk(1);
        using BoltDatabase database = BoltDatabase.Open(disk, Db, Options());
        Fill(database, keys: 3000, keepEvery: 1);
        Fill(database, keys: 3000, keepEvery: 5);
        var content = Twin.Of(database);
        bool isFull = true;
        disk.Fault = operation => isFull && operation.Kind == DiskOperationKind.Write ? DiskFault.NoSpace : DiskFault.None;
        Assert.Throws<IOException>(() => Pack(database, fillsUp: true));
        Assert.Equal(content, Twin.Of(database));
        isFull = false;
        Pack(database, fillsUp: true);
        Assert.Equal(content, Twin.Of(database));
        Assert.Empty(database.Check());
    }

    /// <summary>Packs everything, as a defragmentation does.</summary>
    internal static void Pack(BoltDatabase database, bool fillsUp, Action? afterEachStep = null)
    {
        using var packer = new BoltPacker();
        for (int round = 0; round < 3; round++)
        {
            Begin(packer, database, fillsUp);
            for (int last = 0; last < 3;)
            {
                using (BoltReadTransaction reading = database.BeginRead())
                    last += packer.Find(reading, 32) ? 0 : 1;
                using BoltWriteTransaction write = database.BeginWrite();
                packer.Move(write);
                write.Commit();
                database.CutFile();
                afterEachStep?.Invoke();
            }
        }
    }

    private static void Begin(BoltPacker packer, BoltDatabase database, bool fillsUp) =>
        packer.Begin(database.InUseBytes - database.PendingBytes + (8 * PageBytes), leastBytes: 0, fillsUp);

    private static void Fill(BoltDatabase database, int keys, int keepEvery)
    {
        using BoltWriteTransaction write = database.BeginWrite();
        BoltWriteBucket bucket = write.CreateBucketIfMissing("b"u8);
        for (int i = 0; i < keys; i++)
        {
            byte[] key = [(byte)(i >> 8), (byte)i];
            if (keepEvery == 1)
                bucket.Put(key, new byte[100]);
            else if (i % keepEvery != 0)
                bucket.Delete(key);
        }
        write.Commit();
    }

    private static void Leave(List<(BoltReadTransaction Read, Twin Expected)> readers, int count)
    {
        foreach ((BoltReadTransaction read, _) in readers.Take(count))
            read.Dispose();
        readers.RemoveRange(0, count);
    }
}

/// <summary>Puts and deletes in a few buckets, one of them inside another.</summary>
internal static class RandomChanges
{
    /// <param name="puts">Percent of the changes.</param>
    public static void Make(Random random, BoltWriteTransaction write, Twin twin, int puts)
    {
        byte[] name = [(byte)('a' + random.Next(3))];
        BoltWriteBucket bucket = write.CreateBucketIfMissing(name);
        Twin target = twin.Bucket(name) ?? twin.AddBucket(name);
        if (random.Next(5) == 0)
        {
            bucket = bucket.CreateBucketIfMissing([0xFF]);
            target = target.Bucket([0xFF]) ?? target.AddBucket([0xFF]);
        }
        for (int i = random.Next(1, 200); i > 0; i--)
        {
            byte[] key = [(byte)random.Next(4), (byte)random.Next(256)];
            if (random.Next(100) >= puts)
            {
                Assert.Equal(target.Delete(key), bucket.Delete(key));
                continue;
            }
            byte[] value = new byte[random.Next(30) == 0 ? random.Next(6000) : random.Next(120)];
            random.NextBytes(value);
            bucket.Put(key, value);
            target.Put(key, value);
        }
    }
}
