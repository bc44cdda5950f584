using Etcd.Doctor.Facts;
using Etcd.Doctor.Moving;

namespace Etcd.Doctor.Tests;

public sealed class MoveReportTests
{
    [Theory]
    [InlineData("3.3.25", "legacy-clients release")]
    [InlineData("3.4.41", "legacy-clients")]
    [InlineData("3.4.42", "")]
    [InlineData("3.5.27", "legacy-clients")]
    [InlineData("3.5.28", "")]
    [InlineData("3.6.0-rc.1", "legacy-clients")]
    [InlineData("3.6.9", "")]
    [InlineData("3.7.1", "")]
    public void Authentication_NeedsAction_ByTheRelease(string version, string actions) =>
        Assert.Equal(actions, ActionsOf(Report(isAuthEnabled: true, Member(version))));

    [Theory]
    [InlineData("--auto-tls --trusted-ca-file ca.pem", "auto-tls")]
    [InlineData("--auto-tls --trusted-ca-file=ca.pem --cert-file=a.pem", "")]
    [InlineData("--auto-tls=false --trusted-ca-file=ca.pem", "")]
    public void Flags_ThatOnlyGoIgnores_NeedAction(string flags, string actions) =>
        Assert.Equal(actions, ActionsOf(Report(isAuthEnabled: false, Member("3.5.16") with { CommandLine = flags.Split(' ') })));

    [Fact]
    public void Advice_ForAMemberWithAConfigFile_NamesNoVariable()
    {
        MoveReport report = Report(isAuthEnabled: true, Member("3.5.16") with { CommandLine = ["etcd", "--config-file", "etcd.yml"] });
        Assert.Contains("auth-legacy-clients: true", report.Differences[0].Fix, StringComparison.Ordinal);
        Assert.DoesNotContain(report.Differences, static one => one.Fix.Contains("ETCD_", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("3.4.45", "")]
    [InlineData("3.5.32", "3.5.33")]
    [InlineData("3.5.33", null)]
    [InlineData("3.6.0", "3.6.14")]
    [InlineData("3.8.0", null)]
    public void DisputedRequest_IsNamedWithTheReleaseThatAgrees(string version, string? patch)
    {
        MoveReport report = Report(isAuthEnabled: false, Member(version), Member(version));
        MoveDifference? named = report.Differences.SingleOrDefault(static one => one.Id == "request-nested-cost");
        Assert.Equal(patch, named?.Fix.Split(' ').SingleOrDefault(static word => word.StartsWith('3'), ""));
        Assert.DoesNotContain(report.Differences, static one => one.Id == "request-nested-rights");
    }

    [Fact]
    public void Memory_OfTheLargestMember_IsAdvised()
    {
        MoveReport report = Report(isAuthEnabled: false, Member("3.7.1"), Member("3.7.1", "etcd_debugging_mvcc_keys_total 4000000"));
        Assert.Equal("memory", ActionsOf(report));
        Assert.Contains("at least 2.0 GiB", report.Differences[0].Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void WhatIsUnknown_IsAssumedAndListed()
    {
        MoveReport report = Report(isAuthEnabled: null, Member("3.5.16") with { CommandLine = [] });
        Assert.Equal(("legacy-clients", 2), (ActionsOf(report), report.Gaps.Count));
    }

    [Fact]
    public void OurMember_HasNoDifferences()
    {
        MoveReport report = Report(isAuthEnabled: true, Member("3.7.1", "etcd_disk_backend_near_quota 0"));
        Assert.Equal((0, 0, 1), (report.Differences.Count, report.Gaps.Count, report.Moved.Count));
    }

    private static InspectedMember Member(string version, string metric = "") =>
        new(Member: new() { Endpoint = "http://a:2379", Version = version, Metrics = MetricSamples.Parse($"etcd_server_id 1\n{metric}\n") })
        {
            CommandLine = ["etcd"],
        };

    private static MoveReport Report(bool? isAuthEnabled, params InspectedMember[] members) =>
        MoveReport.Of(new SecurityFacts { AskedAt = DateTimeOffset.UnixEpoch, Members = members, IsAuthEnabled = isAuthEnabled });

    private static string ActionsOf(MoveReport report) =>
        string.Join(' ', report.Differences.Where(static one => one.NeedsAction).Select(static one => one.Id));
}
