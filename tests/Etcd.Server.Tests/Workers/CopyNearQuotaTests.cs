using Etcd.Foundation.Threading;
using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Clusters;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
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
        executor.Holds = () => member.Rooms.Backend.KeepsRecords;
        Task defragmentation = member.DefragmentAsync(CancellationToken.None).AsTask();
        await TestCluster.WaitUntilAsync(executor.Holds, "the copy does not begin");
        await FillAsync(member, 6 * Megabyte);
        byte[] compaction = new CompactionRequest { Revision = member.Kv.CurrentRevision }.ToByteArray();
        Assert.Null((await member.ProposeAsync(RequestKind.Compaction, compaction, Identity.None, CancellationToken.None)).Error);

        executor.Release();
        await defragmentation;

        Assert.Contains(log.All, static line => line.StartsWith("the database is packed in place", StringComparison.Ordinal));
        await TestCluster.WaitUntilAsync(() => member.Backend.NeededBytes < Megabyte, "the compaction does not run");
        Assert.False(member.Alarms.HasNoSpace);
    }

    private static async Task FillAsync(Member member, long bytes)
    {
        while (member.Backend.NeededBytes < bytes)
        {
            await member.PutAsync("k", new string('v', 50_000));
            member.Rooms.Backend.CommitNow();
        }
    }

    /// <summary>Skips the defragmenter's steps while <see cref="Holds"/> says so.</summary>
    private sealed class HeldCopy : IExecutor
    {
        private IOwnerLoop? _loop;

        public Func<bool> Holds { get; set; } = static () => false;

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
            Holds = static () => false;
            _loop!.Wake();
        }
    }

    private sealed class HeldLoop(IOwnerLoop loop, HeldCopy executor) : IOwnerLoop
    {
        public void Start(Action step) => loop.Start(() =>
        {
            if (!executor.Holds())
                step();
        });

        public void Wake() => loop.Wake();

        public void Stop() => loop.Stop();

        public void Dispose() => loop.Dispose();
    }
}
