using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.Store.Tests.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Backend;

/// <summary>Work that can wait must not stop a member that waits for its repair. Each page is damaged in turn.</summary>
public sealed class DamagedPageTests
{
    private const int Puts = 120, MostSteps = 10_000;

    /// <summary>Where in its page the compaction ends decides which neighbour it merges with.</summary>
    [Fact]
    public void Compaction_ThatMergesPages_LeavesTheDatabaseWritable() => Assert.All(
        Enumerable.Range(Puts / 2, 7),
        static revision => ForEachPage(
            store =>
            {
                Fill(store, valueBytes: 600);
                store.Compact(revision);
            },
            static store => store.Store.CompactionStep()));

    [Fact]
    public void Shrinking_ThatMovesPages_LeavesTheDatabaseWritable()
    {
        Defragmentation? run = null;
        ForEachPage(
            store =>
            {
                Fill(store, valueBytes: 3000);
                store.Compact(Puts - 15);
                store.FinishCompactions();
                run?.Dispose();
                run = Defragmentation.Quick(store.Backend, pagesPerStep: 4, keepFreeBytes: 0);
            },
            _ => run!.Step());
        run?.Dispose();
    }

    /// <summary>While a reader is open, no page that was freed later is used again, and the database grows up to its quota.</summary>
    [Fact]
    public void Transaction_ThatReadsADamagedPage_LeavesNoReaderOpen()
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        byte[] txn = new TxnRequest { Success = { new RequestOp { RequestRange = all } } }.ToByteArray();
        ForEachPage(
            static store =>
            {
                for (int key = 0; key < Puts; key++)
                    store.Put($"{key}", new string('v', 600));
            },
            store => store.Store.ReadOnlyTxn(txn).TakeBody().IsEmpty);
    }

    /// <param name="step">Returns false if the work is done.</param>
    private static void ForEachPage(Action<StoreFixture> prepare, Func<StoreFixture, bool> step)
    {
        int pagesMet = 0;
        for (int page = 2, pages = int.MaxValue; page < pages; page++)
        {
            using (StoreFixture idle = Damaged(page, prepare, static _ => { }))
            {
                pages = (int)(idle.Backend.SizeBytes / idle.Backend.PageSizeBytes);
                if (!CanCommit(idle))
                    continue; // Each commit needs this page.
            }
            bool isReported = false;
            using StoreFixture store = Damaged(page, prepare, _ => isReported = true);

            RunSteps(() => step(store) && !isReported);

            Assert.True(store.Backend.Health == BackendHealth.Ok && CanCommit(store), $"page {page} has ended all commits");
            Assert.Equal(1, store.Backend.OpenReaders);
            pagesMet += isReported ? 1 : 0;
        }
        Assert.True(pagesMet > 5, $"only {pagesMet} damaged pages were met");
    }

    private static void Fill(StoreFixture store, int valueBytes)
    {
        valueBytes *= store.Backend.PageSizeBytes / 4096; // The same number of pages on each machine.
        for (int put = 0; put < Puts; put++)
            store.Put("key", new string('v', valueBytes));
        store.Backend.CommitNow();
    }

    private static void RunSteps(Func<bool> step)
    {
        try
        {
            for (int steps = 0; step(); steps++)
                Assert.True(steps < MostSteps);
        }
        catch (CorruptException)
        {
            // The caller looks at what has become of the database.
        }
    }

    private static bool CanCommit(StoreFixture store)
    {
        try
        {
            return store.Backend.CommitNow();
        }
        catch (CorruptException)
        {
            return false;
        }
    }

    private static StoreFixture Damaged(int page, Action<StoreFixture> prepare, Action<CorruptException> report)
    {
        var store = new StoreFixture(hasChecksums: true, damaged: report);
        prepare(store);
        store.Backend.CommitNow();
        using IFile file = store.Disk.OpenFile(BackendFixture.DatabasePath, FileOpenMode.ReadWrite);
        file.Write((long)page * store.Backend.PageSizeBytes, Enumerable.Repeat((byte)0x5F, store.Backend.PageSizeBytes).ToArray());
        return store;
    }
}
