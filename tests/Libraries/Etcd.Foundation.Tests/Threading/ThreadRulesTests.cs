using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Threading;

public sealed class ThreadRulesTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(ThreadRole.Socket, false)]
    [InlineData(ThreadRole.Tick, false)]
    [InlineData(ThreadRole.Raft, false)]
    [InlineData(ThreadRole.Log, true)]
    [InlineData(ThreadRole.Apply, true)]
    [InlineData(ThreadRole.Other, true)]
    public void Sync_OnlyInARoleThatMayBlock(ThreadRole role, bool mayBlock)
    {
        using var folder = new TempDirectory();
        using IFile file = RealFileSystem.Instance.OpenFile(folder.Combine("f"), FileOpenMode.Truncate);
        Action[] syncs = [file.Sync, file.SyncData, () => RealFileSystem.Instance.SyncDirectory(folder.Path)];
        Assert.All(syncs, sync => Assert.Equal(mayBlock, Passes(role, sync)));
    }

    [Fact]
    public void Join_InAStep_Throws()
    {
        using IDisposable ticker = ThreadExecutor.Instance.StartTicker("tick", s_patience, TimeProvider.System, static () => { });
        Action[] joins = [ticker.Dispose, ThreadExecutor.Instance.Start(static () => { }).Finish];
        Assert.All(joins, static join => Assert.Equal((false, true), (Passes(ThreadRole.Apply, join), Passes(ThreadRole.Other, join))));
    }

    // Without the check, the carrier would wait for itself.
    [Fact]
    public void Stop_InsideItsCarriedStep_FailsTheLoop()
    {
        Exception? failure = null;
        using var loop = new OwnerThread("loop", thrown => failure = thrown);
        bool isCarried = false;
        loop.Start(() =>
        {
            if (isCarried)
                loop.Stop();
        });
        Wait.Until(() => loop.IsAsleep);
        isCarried = true;
        var socket = new Thread(() => Carrier.Run(loop)) { IsBackground = true };
        socket.Start();
        Assert.True(socket.Join(s_patience));
        Assert.Equal("thread rule broken: a loop is stopped in role Socket", failure?.Message);
    }

    [Fact]
    public async Task Ticker_HasItsRole()
    {
        var role = new TaskCompletionSource<ThreadRole>(TaskCreationOptions.RunContinuationsAsynchronously);
        using IDisposable ticker = ThreadExecutor.Instance.StartTicker(
            "tick", TimeSpan.FromMilliseconds(1), TimeProvider.System, () => role.TrySetResult(ThreadRules.Current));
        Assert.Equal(ThreadRole.Tick, await role.Task.WaitAsync(s_patience));
    }

    [Fact]
    public void State_IsFreeUntilItsOwnerChangesIt()
    {
        var owner = new StateOwner(ThreadRole.Apply, "state");
        ThreadRole[] roles = [ThreadRole.Other, ThreadRole.Apply, ThreadRole.Other, ThreadRole.Raft, ThreadRole.Apply];
        Assert.Equal([true, true, false, false, true], roles.Select(role => Passes(role, owner.Assert)).ToArray());
    }

    private static bool Passes(ThreadRole role, Action action)
    {
        using ThreadRules.Scope scope = ThreadRules.Enter(role);
        return Record.Exception(action) is not InvariantException;
    }
}
