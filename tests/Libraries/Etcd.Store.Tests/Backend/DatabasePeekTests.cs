using Etcd.Bolt;
using Etcd.Store.Backend;
using Etcd.TestKit.Disks;

namespace Etcd.Store.Tests.Backend;

public sealed class DatabasePeekTests
{
    // As a database from x64 is on an arm64 machine with pages of 64 KiB.
    [Fact]
    public void Read_SmallFileWithSmallerPagesThanThisMachine_IsNotTakenForEmpty()
    {
        var disk = new CrashDisk(seed: 1);
        using (BoltDatabase database = BoltDatabase.Open(disk, "/db", new BoltOptions { PageSizeBytes = 1024, InitialMapBytes = 0 }))
        {
            using BoltWriteTransaction transaction = database.BeginWrite();
            transaction.CreateBucket("meta"u8).Put("consistent_index"u8, [0, 0, 0, 0, 0, 0, 0, 7]);
            transaction.Commit();
        }
        disk.Install("/small", disk.ReadAllBytes("/db").AsSpan(0, 8 * 1024));

        Assert.Equal(7UL, StoredPosition.Read(disk, "/small").Index);
    }

    [Fact]
    public void Read_SnapshotThatHasShrunkToTheSizeOfANewFile_IsNotTakenForEmpty()
    {
        var disk = new CrashDisk(seed: 1);
        using BatchingBackend backend = BatchingBackend.Open(disk, "/db", new BackendOptions(), TimeProvider.System);
        backend.BeginApply(index: 7, term: 1);
        backend.EndApply();
        using (Defragmentation shrinking = Defragmentation.Thorough(backend, pagesPerStep: 100))
        {
            while (shrinking.Step())
            {
            }
        }
        using BackendSnapshot snapshot = backend.OpenSnapshot();
        byte[] copy = new byte[snapshot.Length];
        disk.Install("/copy", copy.AsSpan(0, snapshot.Read(copy)));

        Assert.Equal(4 * backend.PageSizeBytes, copy.Length);
        Assert.Equal(7UL, StoredPosition.Read(disk, "/copy").Index);
    }
}
