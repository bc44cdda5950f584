using System.Globalization;
using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

public sealed class V2StoresTests
{
    /// <summary>Each member has three looks, written as v2 index/hash@raft index.</summary>
    [Theory]
    [InlineData("idle and equal", "6/1@9 6/1@9 6/1@9", "6/1@9 6/1@9 6/1@9", "equal")]
    [InlineData("other indexes", "6/1@9 6/1@9 6/1@9", "5/2@9 5/2@9 5/2@9", "differ")]
    [InlineData("a swap on one member has made the indexes equal", "6/1@9 6/1@9 6/1@9", "6/2@9 6/2@9 6/2@9", "differ")]
    [InlineData("only one has deleted the last key", "0/0@9 0/0@9 0/0@9", "5/2@9 5/2@9 5/2@9", "differ")]
    [InlineData("beside v3 writes", "6/1@9 6/1@19 6/1@29", "5/2@8 5/2@20 5/2@28", "differ")]
    [InlineData("one is cut off", "6/1@9 6/1@9 6/1@9", "5/2@8 5/2@8 5/2@8", "unknown")]
    [InlineData("busy, and equal once", "6/1@9 7/2@10 9/4@12", "5/0@8 7/2@10 8/3@11", "equal")]
    [InlineData("busy, and never equal", "6/1@9 8/2@11 9/3@12", "5/4@9 7/5@11 8/6@12", "unknown")]
    public void ThreeLooks_TellADifferenceFromALag(string situation, string one, string other, string expected)
    {
        ClusterFacts[] looks = [.. Enumerable.Range(0, 3).Select(look => With(one.Split(' ')[look], other.Split(' ')[look]))];

        string found = V2Stores.AreEqual(looks) ? "equal" : V2Stores.Differ(looks[0], looks[1], looks[2]) ? "differ" : "unknown";

        Assert.Equal((situation, expected), (situation, found));
    }

    [Theory]
    [InlineData("m3", "12/1@9", "12/1@9", "12/2@9")]
    [InlineData("m1", "12/1@9", "9/2@9", "9/2@9")]
    [InlineData("m2", "12/1@9", "9/2@9")]
    public void Finding_NamesTheMemberInTheMinority_OrElseAFollower(string odd, params string[] stores)
    {
        ClusterFacts facts = With(stores) with { V2StoresDiffer = true };

        Finding finding = Assert.Single(Diagnosis.Of(facts, []).Findings, static one => one.Check == "data");

        Assert.Equal(odd, finding.Member);
        Assert.Contains("(m1: index 12, hash 1; m2: index ", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Stores_ThatKeptChanging_AreNotChecked() => Assert.Contains(
        Diagnosis.Of(Clusters.Healthy with { LacksComparableV2Stores = true }, []).NotChecked,
        static gap => gap.StartsWith("whether all members have the same v2 keys", StringComparison.Ordinal));

    [Theory]
    [InlineData("12/1@9", "", true)]
    [InlineData("0/0@9", "etcd_http_received_total{method=\"PUT\"} 3", true)]
    [InlineData("0/0@9", "etcd_http_received_total{method=\"GET\"} 3", false)]
    public void Member_WithoutAHash_IsNotChecked_IfV2IsUsed(string ours, string metricsOfGo, bool isNamed)
    {
        ClusterFacts facts = With(ours, ours);
        facts = facts with { Members = [facts.Members[0], facts.Members[1] with { Metrics = MetricSamples.Parse(metricsOfGo) }] };

        IEnumerable<string> gaps = Diagnosis.Of(facts, []).NotChecked;

        Assert.Equal(isNamed, gaps.Any(static gap => gap.Contains("v2 keys: the metrics of m2 have no hash", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("12/1@9", true)]
    [InlineData("0/0@9", false)]
    public void Advice_ToRestoreASnapshot_SavesTheV2KeysFirst(string store, bool warns)
    {
        ClusterFacts facts = With(store, store) with { RevisionsDiffer = true };

        Finding finding = Assert.Single(Diagnosis.Of(facts, []).Findings, static one => one.Check == "data");

        Assert.Equal(warns, finding.Message.Contains("A snapshot has no v2 keys", StringComparison.Ordinal));
    }

    private static ClusterFacts With(params string[] looks) =>
        Clusters.Healthy with { Members = [.. Clusters.Healthy.Members.Zip(looks, At)] };

    private static MemberFacts At(MemberFacts member, string look)
    {
        string[] parts = look.Split('/', '@');
        ulong index = ulong.Parse(parts[2], CultureInfo.InvariantCulture);
        var metrics = MetricSamples.Parse($"etcd_server_v2_index {parts[0]}\netcd_server_v2_hash {parts[1]}");
        return member with { Metrics = metrics, AppliedIndex = index, CommittedIndex = index };
    }
}
