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
}
