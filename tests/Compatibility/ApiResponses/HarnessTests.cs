using Etcd.Protocol.Requests;
using Etcd.TestKit;
using Google.Protobuf;

namespace ApiResponses;

public sealed class HarnessTests
{
    /// <summary>The methods that no run sends, and why.</summary>
    private static readonly Dictionary<string, string> s_excused = new()
    {
        ["Watch"] = "it changes nothing, and its history is the bucket that is compared",
        ["RangeStream"] = "it changes nothing, and only 3.7 has it",
        ["Status"] = "its response is about one process",
        ["Hash"] = "it covers records that differ between members",
        ["Snapshot"] = "each comparison uses it",
        ["MoveLeader"] = "only the leader takes it; restarts move the leadership",
        ["MemberPromote"] = "the learners never start",
        ["Downgrade"] = "it changes the cluster's version by a timer; see DowngradeTests in Interop",
    };

    [Fact]
    public void EveryMethod_IsDrawnOrExcused()
    {
        var source = new StepSource(1, new ObservedState());
        IEnumerable<string> drawn = Enumerable.Range(0, 20_000).Select(_ => source.Next()).OfType<Call>().Select(call => call.Method);

        Assert.Equivalent(s_excused.Keys, Call.AllMethods.Except(drawn), strict: true);
    }

    [Fact]
    public void ListedDifferences_AreInTheManual()
    {
        static string Page(string name) => File.ReadAllText(Path.Combine(Golden.Root, "..", "..", "docs", "compat", name));

        Assert.All(ListedDifferences.Rows, static row => Assert.Contains(row, Page("api.md"), StringComparison.Ordinal));
        Assert.All(Dispute.All, static dispute => Assert.Contains(
            $"| {dispute.Request} | {string.Join(", ", dispute.AgreedFrom)}", Page("mixed-clusters.md"), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Shrinker_KeepsOnlyWhatTheFailureNeeds()
    {
        Step[] steps = [.. Enumerable.Range(0, 100).Select(static i => new Call($"{i}", i % 2 == 0 ? "Put" : "Alarm", ByteString.Empty))];
        Step[] needed = [steps[4], steps[58], steps[99]];

        Assert.Equal(needed, await Shrinker.ShrinkAsync(steps, fewer => Task.FromResult(!needed.Except(fewer).Any()), Wait.Limit));
    }
}
