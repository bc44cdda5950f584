using System.Globalization;
using Etcd.TestKit;

namespace DropIn;

/// <summary>The same situation with Go's etcd and with ours: does it start, where is it reachable, whom does it serve, which data does it
/// have? A difference fails unless docs/compat lists it.</summary>
public static class TwinTests
{
    private static async Task CompareAsync(Situation situation)
    {
        RealTool.Require("ip", "iproute2"); // For ./dev test, which installs what is named here.
        RealTool.RequirePrivateNetwork();
        using Trial go = new(situation, Programs.Go), ours = new(situation, Programs.Ours);
        await Task.WhenAll(go.RunAsync(), ours.RunAsync());
        bool doBothRun = go.Facts["starts"] == "yes" && ours.Facts["starts"] == "yes";
        Difference[] unlisted =
        [
            .. from fact in doBothRun ? go.Facts.Keys.Union(ours.Facts.Keys) : ["starts"]
               let difference = new Difference(situation, fact, ValueOf(go, fact), ValueOf(ours, fact))
               where difference.Go != difference.Ours && !ListedDifferences.All.Any(listing => listing.Covers(difference))
               select difference,
        ];
        Assert.True(unlisted.Length == 0, $"{situation}\n{string.Join('\n', unlisted.Take(12))}\n\nGo:\n{go.Log}\nours:\n{ours.Log}");

        static string ValueOf(Trial trial, string fact) => trial.Facts.GetValueOrDefault(fact, Difference.Closed);
    }

    private static TheoryData<string> Named(IEnumerable<Situation> situations) =>
        [.. situations.Select(static situation => situation.ToString()).Distinct()];

    private static TheoryData<string> Alone(Choice[][] topics) =>
        Named(topics.SelectMany(static topic => topic).Select(static choice => new Situation([choice])));

    private static int Number(string variable, int usual) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    // Classes run side by side.
    public sealed class EachAddressAndCertificate
    {
        public static TheoryData<string> Situations => Alone(Topics.All[..3]);

        [Theory]
        [MemberData(nameof(Situations))]
        public Task Alone_BehavesAsInGo(string situation) => CompareAsync(Situation.Parse(situation));
    }

    public sealed class EachOtherChoice
    {
        public static TheoryData<string> Situations => Alone(Topics.All[3..]);

        [Theory]
        [MemberData(nameof(Situations))]
        public Task Alone_BehavesAsInGo(string situation) => CompareAsync(Situation.Parse(situation));
    }

    public sealed class Combinations
    {
        public static TheoryData<string> Seeded =>
            Named(Enumerable.Range(Number("ETCD_TWIN_SEED", 1), Number("ETCD_TWIN_SITUATIONS", Tier.IsLong ? 10 : 2))
                .Select(Situation.Generate));

        [Theory]
        [InlineData("mutual TLS + authentication")]
        [InlineData("authentication + --enable-v2=true + --enable-pprof=true")]
        [InlineData("authentication + HTTP listener + restart after a kill")]
        [InlineData("mutual TLS + metrics over https + config file")]
        [InlineData("clients at '[::1]' + --host-whitelist=127.0.0.1,::1")]
        [InlineData("clients at '0.0.0.0' + peers at 0.0.0.0 as [::1] + two members")]
        [InlineData("peers at [::1] as [::1] + peer mutual TLS + beside a Go member")]
        [InlineData("peers at 0.0.0.0 as 127.0.0.1 + peer mutual TLS + two members")]
        [InlineData("peers at 127.0.0.1 as [::ffff:127.0.0.1] + two members")]
        [InlineData("--wal-dir=log + restore")]
        [InlineData("--wal-dir=log + restore by Go")]
        [InlineData("auto TLS + authentication + --wal-dir=log + takeover from Go")]
        public Task Chosen_BehavesAsInGo(string situation) => CompareAsync(Situation.Parse(situation));

        [Theory]
        [MemberData(nameof(Seeded))]
        public Task Generated_BehavesAsInGo(string situation) => CompareAsync(Situation.Parse(situation));
    }

    public sealed class Harness
    {
        [Fact]
        public void EveryListedDifference_HasItsRow() =>
            Assert.Empty(ListedDifferences.All
                .Where(static listing => !File.ReadLines(Path.Combine(Golden.Root, "..", "..", "docs", "compat", listing.Page))
                    .Any(line => line.StartsWith($"| {listing.Row} |", StringComparison.Ordinal)))
                .Select(static listing => $"{listing.Page}: {listing.Row}").ToList());

        /// <summary>A survey that saw nothing would find no difference either.</summary>
        [Fact]
        public async Task Survey_OfGo_SeesDataAndWhoIsServed()
        {
            RealTool.RequirePrivateNetwork();
            using var go = new Trial(Situation.Parse("mutual TLS + authentication + restore"), Programs.Go);
            await go.RunAsync();
            Assert.Equal("new@4 saved@3", go.Facts["keys"]);
            Assert.Equal("127.0.0.1", go.Facts["client port reachable at"]);
            Assert.Contains("GET /version at the client port by https with ann's certificate", go.Facts.Keys);
            Assert.DoesNotContain("GET /version at the client port by https with no certificate", go.Facts.Keys);
            Assert.DoesNotContain("gRPC KV/Range at the client port by https with ann's certificate", go.Facts.Keys);
        }
    }
}
