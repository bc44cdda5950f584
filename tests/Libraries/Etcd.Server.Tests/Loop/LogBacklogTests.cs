using Etcd.Protocol.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Tests.Loop;

public sealed class LogBacklogTests
{
    private readonly LogBacklog _backlog = new(maxBytes: static () => 100);

    [Fact]
    public void IsFull_WhileTooMuchWaitsForDiskOrStateMachine_UntilItIsApplied()
    {
        _backlog.Saving(Batch(1, bytes: 60));
        Assert.False(_backlog.IsFull);
        _backlog.Saving(Batch(2, bytes: 60));
        Assert.True(_backlog.IsFull);
        _backlog.Saved(Batch(1, bytes: 60));
        _backlog.Saved(Batch(2, bytes: 60));
        _backlog.Applying();
        _backlog.Applying();
        Assert.True(_backlog.IsFull);
        _backlog.Applied();
        _backlog.Release(1);
        Assert.False(_backlog.IsFull);
    }

    /// <summary>A new leader's first entry has to get in, or what is there is never committed.</summary>
    [Fact]
    public void IsFull_WithUncommittedEntriesAndNothingToDo_IsFalse()
    {
        _backlog.Saving(Batch(1, bytes: 500));
        _backlog.Saved(Batch(1, bytes: 500));
        Assert.False(_backlog.IsFull);
    }

    [Fact]
    public void Bytes_OfEntriesThatAnotherLeaderReplaced_GoWithTheirIndex()
    {
        _backlog.Saving(Batch(1, bytes: 500));
        _backlog.Saving(Batch(1, bytes: 10));
        _backlog.Saving(Batch(2, bytes: 20));
        _backlog.Applying();
        _backlog.Applied();
        _backlog.Release(1);
        Assert.Equal(20, _backlog.Bytes);
    }

    [Fact]
    public void IsFull_WithManyEmptyAppendsOnAHungDisk_IsTrue()
    {
        for (int i = 0; i < 100; i++)
            _backlog.Saving(new Message { Type = MessageType.StorageAppend });
        Assert.True(_backlog.IsFull);
    }

    private static Message Batch(ulong index, int bytes) =>
        new() { Type = MessageType.StorageAppend, Entries = [new Entry(1, index, EntryType.Normal, new byte[bytes])] };
}
