using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

public sealed class WorkBatchTests
{
    private readonly List<string> _done = [];

    [Fact]
    public void PutOff_WithoutABatch_IsTheCallersToDo() => Assert.False(WorkBatch.TryPutOff(new Step(() => { })));

    [Fact]
    public void End_OfTheOutermostBatch_DoesWhatWasPutOff()
    {
        WorkBatch.Begin();
        WorkBatch.Begin();
        PutOff("inner");
        WorkBatch.End();
        PutOff("outer");
        Assert.Empty(_done);
        WorkBatch.End();
        Assert.Equal(["inner", "outer"], _done);
        Assert.False(WorkBatch.TryPutOff(new Step(() => { })));
    }

    [Fact]
    public void FinishEarly_DoesItOnce_AlsoFromWithin()
    {
        WorkBatch.Begin();
        PutOff("first", () => PutOff("more", WorkBatch.FinishEarly));
        PutOff("second");
        WorkBatch.FinishEarly();
        Assert.Equal(["first", "second", "more"], _done);
        PutOff("last");
        WorkBatch.End();
        Assert.Equal(["first", "second", "more", "last"], _done);
    }

    [Fact]
    public void End_WhereSomethingFails_EndsTheBatchAllTheSame()
    {
        WorkBatch.Begin();
        PutOff("broken", () => throw new InvalidOperationException());
        Assert.Throws<InvalidOperationException>(WorkBatch.End);
        Assert.False(WorkBatch.TryPutOff(new Step(() => { })));
    }

    private void PutOff(string name, Action? andThen = null) => Assert.True(WorkBatch.TryPutOff(new Step(() =>
    {
        _done.Add(name);
        andThen?.Invoke();
    })));

    private sealed class Step(Action action) : IBatchEnd
    {
        public void OnBatchEnd() => action();
    }
}
