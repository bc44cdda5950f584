using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;
using Etcd.TestKit.Disks;
using Etcd.Wal;

namespace Etcd.Server.Tests;

/// <summary>Each writer names its owner, and each wait asks whether its thread may block.</summary>
public sealed class ThreadRulesTests : IDisposable
{
    private readonly CrashDisk _disk = new(1);
    private readonly BatchingBackend _backend;

    public ThreadRulesTests() => _backend = BatchingBackend.Open(_disk, "/db", new BackendOptions(), TimeProvider.System);

    public void Dispose() => _backend.Dispose();

    [Fact]
    public void Raft_ChangedOutsideItsLoop_Throws()
    {
        var storage = new MemoryStorage();
        var raft = new RaftNode(new RaftConfig { Id = 1, Storage = storage, AsyncStorageWrites = true });
        In(ThreadRole.Raft, raft.Tick);
        In(ThreadRole.Raft, () => storage.Append([]));
        AssertBroken(
            ThreadRole.Apply, raft.Tick, raft.Campaign, () => raft.Ready(),
            () => raft.ApplyConfChange(new ConfChange(0, ConfChangeType.AddNode, 2, default)), () => storage.Append([]),
            () => storage.Compact(1), () => storage.ApplySnapshot(Snapshot.Empty), () => storage.CreateSnapshot(1, null, default, out _));
    }

    [Fact]
    public void Log_WrittenOutsideItsLoop_Throws()
    {
        using WriteAheadLog log = WriteAheadLog.Create(_disk, "/wal", [], new WalOptions { PreparesSegmentsInBackground = false });
        In(ThreadRole.Log, () => log.Save(default, []));
        AssertBroken(
            ThreadRole.Other, () => log.Save(default, []), () => log.SaveSnapshot(new WalSnapshot(1, 1)), () => log.ReleaseLockTo(1));
        AssertBroken(ThreadRole.Raft, log.Sync);
    }

    [Fact]
    public void Stores_ChangedOutsideTheApplyLoop_Throw()
    {
        var leases = new Lessor(_backend, new LessorOptions());
        using var keys = MvccStore.Open(_backend, leases, new MvccOptions());
        var v2 = new V2Store();
        In(ThreadRole.Apply, keys.Publish);
        In(ThreadRole.Apply, v2.Clear);
        AssertBroken(
            ThreadRole.Other, () => _backend.BeginApply(1, 1), () => _backend.SetConfState(new ConfState()),
            () => _backend.ReplaceDatabase("/other"), () => leases.Grant(1, 10, TimeSpan.Zero, out _), keys.Publish,
            () => keys.Reload(static () => { }), () => keys.DeleteKeys([]), v2.Clear, () => v2.DeleteExpired(0, 0),
            () => v2.Delete("/k", directory: false, recursive: false, 0));
    }

    [Fact]
    public void CommitOrKeySource_OnASocketThread_Throws() => AssertBroken(
        ThreadRole.Socket, () => _backend.CommitNow(), () => _backend.OpenSnapshot(),
        () => Keyring.None.Check(new Envelope(1, "id", default, []), "db", CancellationToken.None));

    private static void In(ThreadRole role, Action action)
    {
        using (ThreadRules.Enter(role))
            action();
    }

    private static void AssertBroken(ThreadRole role, params Action[] actions) => Assert.All(actions, action =>
        Assert.StartsWith(
            "thread rule broken", Assert.Throws<InvariantException>(() => In(role, action)).Message, StringComparison.Ordinal));
}
