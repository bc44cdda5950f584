using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

/// <summary>The first letter of each piece of work names its user.</summary>
public sealed class FairThreadsTests
{
    [Theory]
    [InlineData("a1 a2 a3", 9, "a1 a2 a3", "")]
    [InlineData("a1 a2 a3 b1 b2 c1", 9, "a1 b1 c1 a2 b2 a3", "")]
    [InlineData("a1 a2 a3 a4", 3, "a1 a2 a3", "a4")]
    [InlineData("a1 a2 a3 a4 b1 a5 b2 b3", 4, "a1 b1 a2 b2", "a4 a5 a3 b3")]
    [InlineData("a1 b1 c1", 2, "a1 b1", "c1")]
    public void Users_TakeTurns_AndTheLongestQueueLoses(string added, int mostWaiting, string expectedDone, string expectedLost)
    {
        using var threads = new FairThreads("test", count: 1, mostWaiting);
        using var gate = new Barrier(2);
        using var ended = new SemaphoreSlim(0);
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        List<string> done = [], lost = [];
        threads.TryAdd("", () =>
        {
            gate.SignalAndWait(cancellation);
            gate.SignalAndWait(cancellation);
        });
        gate.SignalAndWait(cancellation);

        foreach (string work in added.Split(' '))
        {
            if (!threads.TryAdd(work[..1], () => End(done, work), displaced: () => End(lost, work)))
                End(lost, work);
        }
        gate.SignalAndWait(cancellation);
        Assert.All(added.Split(' '), _ => Assert.True(ended.Wait(TimeSpan.FromMinutes(1), cancellation)));

        Assert.Equal((expectedDone, expectedLost), (string.Join(' ', done), string.Join(' ', lost)));

        void End(List<string> list, string work)
        {
            list.Add(work);
            ended.Release();
        }
    }

    [Fact]
    public void Work_AfterDispose_IsRejected()
    {
        var threads = new FairThreads("test", count: 1);
        threads.Dispose();
        Assert.False(threads.TryAdd("", static () => { }));
    }
}
