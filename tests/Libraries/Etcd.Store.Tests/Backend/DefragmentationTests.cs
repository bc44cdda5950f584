using Etcd.Store.Backend;
using Etcd.TestKit.Disks;
using static Etcd.Store.Tests.Backend.BackendFixture;

namespace Etcd.Store.Tests.Backend;

/// <summary>A defragmentation in small steps, between which the database is used as always.</summary>
public sealed class DefragmentationTests
{
    [Fact]
    public void Step_CutsOnlyAFewPages()
    {
        CrashDisk disk = NewDisk();
        using BatchingBackend backend = Open(disk);
        FillAndEmpty(backend);
        using var run = Defragmentation.Thorough(backend, pagesPerStep: 2);
        List<long> cuts = [];
        for (long before = disk.UsedBytes; run.Step(); before = disk.UsedBytes)
            cuts.Add(before - disk.UsedBytes);
        Assert.Equal(8 * backend.PageSizeBytes, cuts.Max());
    }

    [Fact]
    public void Thorough_WithWritesBetweenTheSteps_ShrinksTheFileAndLosesNothing()
    {
        CrashDisk disk = NewDisk();
        List<string> expected;
        using (BatchingBackend backend = Open(disk))
        {
            ulong index = FillAndEmpty(backend);
            long before = backend.SizeBytes;
            using (var run = Defragmentation.Thorough(backend, pagesPerStep: 8))
            {
                int steps = 0;
                do
                {
                    index++;
                    backend.Apply(index, () => backend.AppendRecord((long)index + 1, $"step {steps}"));
                    steps++;
                }
                while (run.Step());
                Assert.True(steps > 3, $"only {steps} steps");
            }
            Assert.True(backend.SizeBytes < before / 4, $"{before} bytes became {backend.SizeBytes}");
            using (var again = Defragmentation.Thorough(backend, pagesPerStep: 1000))
            {
                int steps = 1;
                while (again.Step())
                    steps++;
                Assert.True(steps < 8, $"{steps} steps although nothing was left to gain");
            }
            Assert.True(disk.UsedBytes < before / 4, $"{disk.UsedBytes} bytes are taken on the disk");
            expected = backend.Records();
        }
        using BatchingBackend reopened = Open(disk);
        Assert.Equal(expected, reopened.Records());
        Assert.Equal(10, reopened.Scan(Bucket.Lease).Count);
    }

    [Fact]
    public void Thorough_BesideAReader_LeavesItWhatItSees()
    {
        CrashDisk disk = NewDisk();
        using BatchingBackend backend = Open(disk);
        FillAndEmpty(backend);
        long before = backend.SizeBytes;
        using BackendSnapshot snapshot = backend.OpenSnapshot();
        Run(backend);
        byte[] copy = new byte[snapshot.Length];
        Assert.Equal(copy.Length, snapshot.Read(copy));
        disk.Install("/data/copy", copy);
        using (var copied = BatchingBackend.Open(disk, "/data/copy", Options, TimeProvider.System))
            Assert.Equal(10, copied.Scan(Bucket.Lease).Count);
        snapshot.Dispose();
        Run(backend);
        Assert.True(backend.SizeBytes < before / 4, $"{before} bytes became {backend.SizeBytes}");

        static void Run(BatchingBackend backend)
        {
            using var run = Defragmentation.Thorough(backend, pagesPerStep: 8);
            while (run.Step())
            {
            }
        }
    }

    [Fact]
    public void Quick_KeepsWhatWritesNeed()
    {
        CrashDisk disk = NewDisk();
        using BatchingBackend backend = Open(disk);
        FillAndEmpty(backend);
        const long Kept = 200_000;
        using var run = Defragmentation.Quick(backend, pagesPerStep: 8, Kept);
        while (run.Step())
        {
        }
        Assert.InRange(backend.SizeBytes - backend.SizeInUseBytes, Kept / 2, Kept * 2);
        Assert.Equal(10, backend.Scan(Bucket.Lease).Count);
    }

    [Fact]
    public void Step_DiskFull_SaysSoAndLosesNothing()
    {
        CrashDisk disk = NewDisk();
        using BatchingBackend backend = Open(disk);
        FillAndEmpty(backend);
        using var run = Defragmentation.Thorough(backend, pagesPerStep: 8);
        disk.Fault = static operation => operation.Kind == DiskOperationKind.Write ? DiskFault.NoSpace : DiskFault.None;
        Assert.Throws<IOException>(() => run.Step());
        disk.Fault = null;
        Assert.True(backend.CommitNow());
        Assert.Equal(10, backend.Scan(Bucket.Lease).Count);
    }

    private static ulong FillAndEmpty(BatchingBackend backend)
    {
        for (ulong index = 1; index <= 400; index++)
            backend.Apply(index, () => backend.Put(Bucket.Lease, Bytes($"{index:000}"), new byte[3000]));
        backend.CommitNow();
        for (ulong index = 401; index <= 790; index++)
            backend.Apply(index, () => backend.Delete(Bucket.Lease, Bytes($"{index - 400:000}")));
        backend.CommitNow();
        backend.CommitNow();
        return 790;
    }
}
