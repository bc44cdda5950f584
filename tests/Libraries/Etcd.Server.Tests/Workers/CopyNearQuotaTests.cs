using Etcd.Encryption;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Clusters;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;
using Google.Protobuf;

namespace Etcd.Server.Tests.Workers;

/// <summary>Writes go on while the database is copied, and compactions wait. That must not end in the NOSPACE alarm.</summary>
public sealed class CopyNearQuotaTests
{
    private const int Megabyte = 1 << 20;

    [Fact]
    public async Task Defragment_WritesTakeHalfOfTheRoom_LetsTheCompactionRunAndPacksInPlace()
    {
        var (executor, log) = (new HeldCopy(), new LogLines());
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1), log.Log, LoneMember.Options with { Executor = executor });
        await member.Ready;
        await FillAsync(member, 3 * Megabyte);
        executor.IsCopying = () => member.Rooms.Backend.KeepsRecords;
        Task defragmentation = member.DefragmentAsync(CancellationToken.None).AsTask();

        await FillBesideCopyAsync(member, executor);
        await defragmentation;

        Assert.Contains(log.All, static line => line.StartsWith("the database is packed in place", StringComparison.Ordinal));
        await Wait.UntilAsync(() => member.Rooms.Backend.LiveBytes < Megabyte, "the compaction does not run");
        Assert.False(member.Alarms.HasNoSpace);
    }

    [Fact]
    public async Task KeyRotation_GivesWayTwice_ReportsOnlyTheSecondTime()
    {
        var (executor, log) = (new HeldCopy(), new LogLines());
        MemberOptions options = LoneMember.Options with { Executor = executor, Keys = new Keyring([new MemoryKeySource()]) };
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1), log.Log, options);
        await member.Ready;
        for (int key = 0; key < 60; key++)
            await member.PutAsync($"kept/{key}", new string('v', 50_000));
        member.Rooms.Backend.CommitNow();
        executor.IsCopying = () => member.Rooms.Backend.KeepsRecords;
        await member.RotateEncryptionKeyAsync(CancellationToken.None);

        await FillBesideCopyAsync(member, executor);
        await Wait.UntilAsync(() => executor.IsHeld, "the copy does not begin again");
        Assert.InRange(member.Rooms.Backend.LiveBytes, 0, 4 * Megabyte);
        Assert.DoesNotContain(log.All, IsReport);
        // A reader from before the compaction, such as the search for the largest prefixes, keeps the old pages in use.
        await Wait.UntilAsync(
            () => member.Rooms.Backend.CommitNow() && member.Backend.NeededBytes < 4 * Megabyte, "the compacted pages stay in use");

        await FillBesideCopyAsync(member, executor);
        await Wait.UntilAsync(() => log.All.Any(IsReport), "the second time is not reported");
        Assert.Contains($"--quota-backend-bytes={16 * Megabyte}", log.All.First(IsReport), StringComparison.Ordinal);
        Assert.False(member.Alarms.HasNoSpace);

        static bool IsReport(string line) => line.StartsWith("cannot rewrite the database", StringComparison.Ordinal);
    }

    /// <summary>Takes more than half of the room, asks for a compaction, and lets the copy go on.</summary>
    private static async Task FillBesideCopyAsync(Member member, HeldCopy executor)
    {
        await Wait.UntilAsync(() => executor.IsHeld, "the copy does not begin");
        await FillAsync(member, 13 * Megabyte / 2);
        byte[] compaction = new CompactionRequest { Revision = member.Kv.CurrentRevision }.ToByteArray();
        Assert.Null((await member.ProposeAsync(RequestKind.Compaction, compaction, Identity.None, CancellationToken.None)).Error);
        executor.Release();
    }

    private static async Task FillAsync(Member member, long bytes)
    {
        while (member.Backend.NeededBytes < bytes)
        {
            await member.PutAsync("k", new string('v', 50_000));
            member.Rooms.Backend.CommitNow();
        }
    }

    /// <summary>Skips the defragmenter's steps from the beginning of each copy until <see cref="Release"/>.</summary>
    private sealed class HeldCopy : IExecutor
    {
        private IOwnerLoop? _loop;
        private volatile bool _isReleased;

        public Func<bool> IsCopying { get; set; } = static () => false;

        public bool IsHeld => !_isReleased && IsCopying();

        public bool HasThreads => true;

        public IOwnerLoop NewLoop(string name, Action<Exception> failed)
        {
            IOwnerLoop loop = ThreadExecutor.Instance.NewLoop(name, failed);
            return name == "etcd-defragmentation" ? _loop = new HeldLoop(loop, this) : loop;
        }

        public void Post(IThreadPoolWorkItem work) => ThreadExecutor.Instance.Post(work);

        public IBackgroundJob Start(Action work) => ThreadExecutor.Instance.Start(work);

        public void Release()
        {
            _isReleased = true;
            _loop!.Wake();
        }

        public void Run(Action step)
        {
            if (IsHeld)
                return;
            step();
            if (!IsCopying())
                _isReleased = false;
        }
    }

    private sealed class HeldLoop(IOwnerLoop loop, HeldCopy executor) : IOwnerLoop
    {
        public void Start(Action step) => loop.Start(() => executor.Run(step));

        public void Wake() => loop.Wake();

        public void Stop() => loop.Stop();

        public void Dispose() => loop.Dispose();
    }
}
