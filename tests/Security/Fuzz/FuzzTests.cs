namespace Fuzz;

/// <summary>The short run of every target: the same inputs each time.</summary>
public sealed class FuzzTests
{
    private const int Inputs = 3000, Seed = 20261217;

    public static TheoryData<string> Names => [.. FuzzTarget.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task AnyBytes_AreAcceptedOrRefused(string target)
    {
        var run = new FuzzRun(target, Seed);
        Task running = run.RunAsync(static run => run.Inputs >= Inputs);
        while (!running.IsCompleted)
        {
            Assert.False(run.Hangs, $"hangs: {run.Input}");
            await Task.WhenAny(running, Task.Delay(100, TestContext.Current.CancellationToken));
        }
        Assert.True(run.Failure is null, run.Failure);
    }
}
