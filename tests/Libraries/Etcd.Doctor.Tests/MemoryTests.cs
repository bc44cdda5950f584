using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Tests;

/// <summary>A member with 256 MiB, whose state may take 96 MiB.</summary>
public sealed class MemoryTests
{
    private const long Mebibyte = 1 << 20;

    [Fact]
    public void State_BelowFourFifths_IsHealthyWhateverTheOtherUsesHold() =>
        Assert.True(Diagnosis.Of(Holding(stateMebibytes: 76, sessionMebibytes: 60), []).IsHealthy);

    [Fact]
    public void State_OfLiveKeys_NamesTheMemoryThatItNeeds()
    {
        Finding finding = Holding(stateMebibytes: 80).OnlyFinding();
        Assert.Equal(("memory", Severity.Warning, "m2", "10.0.0.2"), (finding.Check, finding.Severity, finding.Member, finding.Machine));
        Assert.Equal(
            "member m2 uses 83 % of its memory for keys, leases and users (80 MiB of 96 MiB); at 100 % it rejects writes. "
                + "It has 1000000 keys: delete keys and compact, or raise its memory from 256 MiB to 512 MiB",
            finding.Message);
    }

    [Theory]
    [InlineData(97, "512 MiB")]
    [InlineData(192, "1.0 GiB")]
    public void State_AboveTheLimit_IsAnErrorAndNeedsAMultipleOfTheMemory(long mebibytes, string needed)
    {
        Finding finding = Holding(mebibytes).OnlyFinding();
        Assert.Equal(Severity.Error, finding.Severity);
        Assert.EndsWith($"from 256 MiB to {needed}", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void State_BesideManyClients_NamesThem() => Assert.Contains(
        "watches take another 60 MiB", Holding(stateMebibytes: 80, sessionMebibytes: 60).OnlyFinding().Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(0, true)]
    [InlineData(2_000_000, true)]
    [InlineData(2_990_000, false)]
    public void History_ThatTakesMuchOfTheState_IsCompacted(long compacted, bool isAdvised)
    {
        string command = Holding(stateMebibytes: 80, revision: 3_000_000, compacted: compacted).OnlyFinding().Command;
        Assert.Equal(isAdvised, command.EndsWith(" --command-timeout=10m compaction --physical 3000000", StringComparison.Ordinal));
    }

    private static ClusterFacts Holding(long stateMebibytes, long sessionMebibytes = 0, long revision = 1_000_001, long compacted = 0) =>
        Clusters.WithMetrics($$"""
            etcd_server_memory_bytes{use="state"} {{stateMebibytes * Mebibyte}}
            etcd_server_memory_bytes{use="sessions"} {{sessionMebibytes * Mebibyte}}
            etcd_server_memory_limit_bytes{use="state"} {{96 * Mebibyte}}
            etcd_server_memory_limit_bytes{use="sessions"} {{64 * Mebibyte}}
            etcd_server_memory_heap_limit_bytes {{192 * Mebibyte}}
            etcd_debugging_mvcc_keys_total 1000000
            etcd_debugging_mvcc_current_revision {{revision}}
            etcd_debugging_mvcc_compact_revision {{compacted}}
            """);
}
