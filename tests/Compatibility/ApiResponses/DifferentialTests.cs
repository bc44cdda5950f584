using System.Globalization;

namespace ApiResponses;

public sealed class DifferentialTests(ITestOutputHelper output)
{
    private const int StepsOfASeed = 5000, StepsBetweenComparisons = 200, Attempts = 3;

    public static TheoryData<string, int> Seeds =>
    [
        .. from name in GoProgram.Names
           from seed in Enumerable.Range(Setting("SEED", 1), Setting("SEEDS", Tier.IsLong ? 10 : 2))
           select (name, seed),
    ];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task RandomSteps_ThroughEachMember_HaveTheSameResults(string program, int seed)
    {
        var go = GoProgram.Find(program);
        IEnumerable<Step> Draw(ObservedState state)
        {
            var source = new StepSource((ulong)seed, state);
            return Enumerable.Range(0, StepsOfASeed).Select(_ => source.Next());
        }

        (DifferentialRun run, Failure? failure) = await RunAsync(go, seed, Draw, static done => done % StepsBetweenComparisons == 0);

        if (failure is not null)
            Assert.Fail(await ExplainAsync(go, seed, [.. run.Done], failure));
        foreach ((string outcome, int count) in run.Counts.OrderBy(static each => each.Key, StringComparer.Ordinal))
            output.WriteLine($"{count,6} {outcome}");
        // A row of ListedDifferences that is too wide would leave little to compare.
        int equal = run.Counts.Where(static each => each.Key.StartsWith("equal", StringComparison.Ordinal)).Sum(static each => each.Value);
        Assert.InRange(equal, StepsOfASeed / 2, StepsOfASeed);
    }

    private static int Setting(string name, int usual) =>
        Environment.GetEnvironmentVariable($"ETCD_DIFFERENTIAL_{name}") is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    private async Task<string> ExplainAsync(GoProgram go, int seed, Step[] steps, Failure failure)
    {
        // The members may have differed since the last comparison.
        int lastCompared = (steps.Length - 1) / StepsBetweenComparisons * StepsBetweenComparisons;
        if (await RunAsync(go, seed, _ => steps, done => done > lastCompared) is (var again, { } earliest))
            (steps, failure) = ([.. again.Done], earliest);
        Step[] few = await Shrinker.ShrinkAsync(
            steps, async fewer => (await RunAsync(go, seed, _ => fewer, static _ => false)).Failure?.Kind == failure.Kind,
            TimeSpan.FromSeconds(Setting("SHRINK_SECONDS", 120)));
        return $"Go {go.Release}, seed {seed}, step {steps.Length}: {failure.Kind}\n{failure.Detail}\n"
            + $"{few.Length} steps repeat it, and end with:\n{string.Join('\n', few.TakeLast(30))}";
    }

    private async Task<(DifferentialRun Run, Failure? Failure)> RunAsync(
        GoProgram go, int seed, Func<ObservedState, IEnumerable<Step>> steps, Func<int, bool> comparesAfter)
    {
        for (int attempt = 1; ; attempt++)
        {
            using var run = new DifferentialRun(go, usesCertificates: seed % 2 == 0);
            try
            {
                return (run, await run.RunAsync(steps(run.State), comparesAfter));
            }
            catch (TimeoutException unknown) when (attempt < Attempts)
            {
                output.WriteLine($"step {run.Done.Count} has no certain outcome, so the run starts again: {unknown.Message}");
            }
        }
    }
}
