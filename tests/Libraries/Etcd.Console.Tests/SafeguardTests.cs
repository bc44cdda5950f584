using Etcd.Console.Live;
using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Console.Tests;

/// <summary>A list of states has those of backup, encryption and certificates, in that order.</summary>
public sealed class SafeguardTests
{
    private const string Sound = """
        etcd_health_check{check="quorum"} 0
        etcd_archive_info{url_hash="x"} 1
        etcd_archive_newest_recoverable_timestamp_seconds 900
        etcd_archive_last_passed_proof_timestamp_seconds 800
        etcd_encryption_plain_files 0
        etcd_tls_certificate_not_after_seconds{side="client",kind="own",subject="a"} 2000

        """;

    [Theory]
    [InlineData("quorum", "quorum", "Ok Ok Ok")]
    [InlineData(" 800", " 0", "Unknown Ok Ok")]
    [InlineData(" 900", " 1e308", "Warning Ok Ok")]
    [InlineData("etcd_archive", "other", "Off Ok Ok")]
    [InlineData("files 0", "files 1", "Ok Warning Ok")]
    [InlineData("etcd_encryption", "other", "Ok Off Ok")]
    [InlineData(" 2000", " 999", "Ok Ok Error")]
    [InlineData("own", "caller", "Ok Ok Unknown")]
    [InlineData("etcd_health", "other", "Unknown Unknown Unknown")]
    public void Safeguards_OneMember_AreOkOnlyWithEvidence(string text, string replacement, string states) =>
        Assert.Equal(states, StatesOf([Member(Sound.Replace(text, replacement, StringComparison.Ordinal))]));

    [Fact]
    public void Safeguards_MemberIsDown_AreUnknown() =>
        Assert.Equal("Unknown Unknown Unknown", StatesOf([Member(Sound), Member("") with { Problem = "connection refused" }]));

    [Fact]
    public void Safeguards_OneMemberLacksThem_Warn() => Assert.Equal("Error Warning Warning", StatesOf(
        [Member(Sound), Member("etcd_health_check 0\n") with { PeerUrls = ["http://b:2380"] }],
        new Finding("archive", Severity.Error, "it fails") { Command = "" }));

    /// <summary>The switch is replicated, so a member that is down does not make it unknown.</summary>
    [Theory]
    [InlineData(false, 0, "Off")]
    [InlineData(true, 0, "Ok")]
    [InlineData(true, 1, "Warning")]
    public void Authentication_OneMemberIsDown_IsJudgedByTheSwitchAndTheV2Keys(bool isEnabled, int v2KeysOpen, string state)
    {
        MemberFacts[] members = [Member($"{Sound}etcd_server_v2_keys_open {v2KeysOpen}\n"), Member("") with { Problem = "refused" }];
        var facts = new ClusterFacts { AskedAt = default, Members = members };
        Assert.Equal(state, Safeguards.Authentication(facts, isEnabled).State.ToString());
    }

    private static MemberFacts Member(string metrics) =>
        new() { Endpoint = "https://a:2379", ClientUrls = ["https://a:2379"], Metrics = MetricSamples.Parse(metrics) };

    private static string StatesOf(MemberFacts[] members, params Finding[] findings) => string.Join(' ', Safeguards
        .Of(new ClusterFacts { AskedAt = DateTimeOffset.FromUnixTimeSeconds(1000), Members = members }, findings)
        .Select(static safeguard => safeguard.State));
}
