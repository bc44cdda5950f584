using Etcd.TestKit;

namespace DropIn.Wire.Calls;

/// <summary>The status, headers, trailers and present fields of every method's responses, beside those of Go's etcd.</summary>
public sealed class EveryCallTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Responses_HaveGosHeadersTrailersAndFields(bool isJson)
    {
        List<WireResponse>[] runs = await Task.WhenAll(RunAsync(Programs.Go, isJson), RunAsync(Programs.Ours, isJson));

        string[] unlisted =
        [
            .. from pair in runs[0].Zip(runs[1])
               from difference in Only("in Go", pair.First, pair.Second).Concat(Only("here", pair.Second, pair.First))
               where !WireDifference.Listed.Any(listed => listed.Covers(difference))
               select $"{difference}    for {pair.Second.Request}",
        ];
        Assert.True(unlisted.Length == 0, string.Join('\n', unlisted));
        // The compared release lacks RangeStream.
        IEnumerable<string> served = runs[0].Where(static one => one.IsOk).Select(static one => one.Method);
        Assert.Equal(["RangeStream"], WireCaller.Methods.Select(static one => one.Name).Except(served));
        // A caller that saw nothing would find no difference either.
        Assert.Contains(isJson ? "message 1: header.revision as String x1" : "message 1: header.revision x1", runs[0][0].Facts);
        Assert.Contains(isJson ? "header content-type: application/json" : "trailer grpc-message: ", runs[0][0].Facts);

        static IEnumerable<string> Only(string where, WireResponse one, WireResponse other) =>
            one.Facts.Except(other.Facts).Select(fact => $"only {where}, {one.Method}: {fact}");
    }

    [Fact]
    public void EveryListedDifference_HasItsRow()
    {
        string[] lines = File.ReadAllLines(Path.Combine(Golden.Root, "..", "..", "docs", "compat", "api.md"));

        Assert.All(WireDifference.Listed, one => Assert.Contains(lines, line => line.StartsWith($"| {one.Row}", StringComparison.Ordinal)));
    }

    private static async Task<List<WireResponse>> RunAsync(Programs programs, bool isJson)
    {
        using var member = new WireMember(programs);
        // It gets a second member, and need not wait seconds for that.
        member.Plan.Set(("heartbeat-interval", 100), ("election-timeout", 1000), ("strict-reconfig-check", false));
        await WireMember.StartAsync(member);
        WireCaller caller = isJson ? new JsonCaller(member) : new GrpcCaller(member);
        await new EveryCall(caller, programs).RunAsync();
        return caller.Responses;
    }
}
