using Etcd.Doctor.Reading;

namespace Etcd.Doctor.Tests;

public sealed class LeaseComparisonTests
{
    /// <summary>Spaces separate the rounds, and a bar the two members. Each digit is a lease.</summary>
    [Theory]
    [InlineData("12|21", "|")]
    [InlineData("12|1 123|12", "|")] // Leases are granted.
    [InlineData("12|1 12|1 14|1", "|")] // One member lags behind a grant, and then the other behind its end.
    [InlineData("12|13 124|13 12|135", "3|2")]
    [InlineData("12|1 fails", null)]
    public async Task Lease_IsMissing_OnlyIfItIsSoInEveryRound(string rounds, string? expected)
    {
        string[] script = rounds.Split(' ');
        int round = 0;

        long[][]? missing = await LeaseComparison.FindMissingAsync(catchesUp =>
        {
            Assert.Equal(round > 0, catchesUp);
            return Task.FromResult(Parse(script[round++]));
        });

        Assert.Equal(expected, missing is null ? null : string.Join('|', missing.Select(static leases => string.Concat(leases))));
    }

    private static long[][]? Parse(string round) =>
        round == "fails" ? null : [.. round.Split('|').Select(static list => list.Select(static digit => (long)(digit - '0')).ToArray())];
}
