using System.Diagnostics;

namespace ApiResponses;

/// <summary>Takes steps out of a run for as long as it still fails.</summary>
internal static class Shrinker
{
    /// <param name="limit">No further run starts after it, since each needs new clusters.</param>
    public static async Task<Step[]> ShrinkAsync(Step[] steps, Func<Step[], Task<bool>> failsAsync, TimeSpan limit)
    {
        var spent = Stopwatch.StartNew();
        async Task<bool> TryAsync(IEnumerable<Step> earlier)
        {
            Step[] fewer = [.. earlier, steps[^1]];
            bool isBetter = fewer.Length < steps.Length && spent.Elapsed < limit && await failsAsync(fewer);
            steps = isBetter ? fewer : steps;
            return isBetter;
        }

        // Most failures need only a few kinds of steps, so whole kinds go first.
        await TryAsync([]);
        foreach (string? kind in steps.Select(KindOf).Distinct())
            await TryAsync(steps[..^1].Where(step => KindOf(step) != kind));
        for (int size = steps.Length / 2; size > 0; size /= 2)
        {
            for (int first = 0; first < steps.Length - 1;)
                first += await TryAsync(steps[..first].Concat(steps[..^1].Skip(first + size))) ? 0 : size;
        }
        return steps;
    }

    private static string? KindOf(Step step) => (step as Call)?.Descriptor.Service.Name;
}
