using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

/// <summary>Facts about clusters that tests make ill.</summary>
internal static class Clusters
{
    public static readonly DateTimeOffset Now = new(2026, 6, 1, 12, 0, 0, TimeSpan.Zero);

    public static ClusterFacts Healthy => new() { AskedAt = Now, Members = [Member(1), Member(2), Member(3)] };

    public static MemberFacts Member(ulong id) => new()
    {
        Endpoint = $"http://10.0.0.{id}:2379",
        Name = $"m{id}",
        Machine = $"10.0.0.{id}",
        Id = id,
        Version = "3.7.1",
        Term = 4,
        LeaderId = 1,
        CommittedIndex = 9000,
        AppliedIndex = 9000,
        DatabaseBytes = 50 << 20,
        DatabaseInUseBytes = 40 << 20,
        QuotaBytes = 2L << 30,
        ClockAhead = TimeSpan.FromSeconds(-1),
    };

    /// <summary>The cluster with its second member changed.</summary>
    public static ClusterFacts With(Func<MemberFacts, MemberFacts> change) => Healthy with { Members = [Member(1), change(Member(2)), Member(3)] };

    public static ClusterFacts WithMetrics(string text) => With(member => member with { Metrics = MetricSamples.Parse(text) });

    public static Finding OnlyFinding(this ClusterFacts facts) => Assert.Single(Diagnosis.Of(facts, ["etcdctl"]).Findings);

    public static MemberFacts Dead(MemberFacts member) => member with { Problem = "connection refused", LeaderId = 0 };
}
