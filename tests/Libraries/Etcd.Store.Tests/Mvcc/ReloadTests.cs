using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Backend;
using Etcd.Store.Tests.Watch;
using Etcd.Store.Watch;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>The leader's database is in place, and its index is not built yet. The leader has compacted all that this member
/// has.</summary>
public sealed class ReloadTests : IDisposable
{
    private const string Received = "/data/received";

    private readonly StoreFixture _store = new();

    public ReloadTests()
    {
        using var leader = new StoreFixture();
        foreach (StoreFixture member in new[] { _store, leader })
        {
            member.Put("a", "first");
            member.Put("a", "second");
        }
        leader.Put("a", "third");
        leader.Compact(leader.Store.CurrentRevision);
        leader.FinishCompactions();
        _store.Disk.Install(Received, leader.Disk.ReadAllBytes(BackendFixture.DatabasePath));
    }

    [Fact]
    public void Range_DuringAReload_ReadsTheOldState()
    {
        Reload(meanwhile: () => Assert.Equal("second", Read(revision: 0)));

        Assert.Equal("third", Read(revision: 0));
        Assert.Equal(EtcdError.Compacted, _store.TryRange(Request(revision: 3), out _));
    }

    [Fact]
    public void Watch_OfThePastDuringAReload_MissesNoEvent()
    {
        using var reader = new WatchReader(_store.Store.Watches);
        reader.Stream.Create(new WatchCreate("a"u8.ToArray(), default, 2, WatchId: 0, WatchFlags.None));

        Reload(meanwhile: () => _store.Store.Watches.CatchUpStep());
        _store.Store.Watches.CatchUpStep();

        Assert.Equal(["first", "second", "third"], reader.ReadEvents().Select(static each => each.Kv.Value.ToStringUtf8()));
    }

    /// <summary>The leader has not removed the put yet. Without its tombstone, the key would be back.</summary>
    [Fact]
    public void Compaction_ThatIsHalfDone_LeavesTheReceivedDatabaseAlone()
    {
        using var store = new StoreFixture(options: new MvccOptions { CompactionBatchLimit = 1 });
        store.Put("a", "deleted");
        store.Delete("a");
        store.Put("b", "stays");
        store.Compact(4);
        store.Backend.CommitNow();
        store.Disk.Install(Received, store.Disk.ReadAllBytes(BackendFixture.DatabasePath));
        Assert.True(store.Store.CompactionStep());

        store.Store.Reload(() =>
        {
            store.Backend.ReplaceDatabase(Received);
            store.Store.CompactionStep();
        });
        store.FinishCompactions();

        Assert.Empty(store.Range(Request(revision: 0)).Kvs);
    }

    public void Dispose() => _store.Dispose();

    private static RangeRequest Request(long revision) => new() { Key = ByteString.CopyFromUtf8("a"), Revision = revision };

    private string Read(long revision) => Assert.Single(_store.Range(Request(revision)).Kvs).Value.ToStringUtf8();

    private void Reload(Action meanwhile) => _store.Store.Reload(() =>
    {
        _store.Backend.ReplaceDatabase(Received);
        meanwhile();
    });
}
