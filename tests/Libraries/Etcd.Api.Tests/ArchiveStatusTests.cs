using Etcd.Api.Archiving;
using Etcd.Api.Tests.Support;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Archiving;

namespace Etcd.Api.Tests;

public sealed class ArchiveStatusTests
{
    private static readonly DateTimeOffset s_start = DateTimeOffset.FromUnixTimeSeconds(1000);

    private static readonly ArchiveStatus s_healthy = new()
    {
        Url = "s3://hidden/etcd",
        Timeline = 2,
        Spans = [new(At(0.0005), At(10), FollowsGap: false), new(At(20), At(30), FollowsGap: true)],
        ProofInterval = TimeSpan.FromDays(1),
        LastProof = new Proof
        {
            Mark = At(25),
            MemberId = 0xAB,
            Base = "",
            AgeMilliseconds = 0,
            TookMilliseconds = 7,
            Failure = "",
            LastPassed = At(25).Time,
        },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Member_WithoutAnArchive_HasNoUrlAndNoMetrics()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        ArchiveStatusResponse status = await AskAsync(server);
        Assert.Equal(("m1", ""), (status.Member, status.Url));
        Assert.DoesNotContain("etcd_archive_", await server.Http.GetStringAsync("/metrics", Token), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_WithAnArchive_TellsItsUrlOnlyToRoot()
    {
        await using ApiServer server = await ApiServer.StartAsync(through: static member => InterceptedMember.Wrap(
            member, "get_Archive",
            _ => s_healthy with { WriterId = member.MemberId, Lag = TimeSpan.FromSeconds(1.5), Problems = [new("cause", "fix")] }));
        ArchiveStatusResponse status = await AskAsync(server);
        Assert.Equal(("s3://hidden/etcd", "m1", "ab", "fix"), (status.Url, status.Writer, status.LastProof.Member, status.Problems[0].Fix));
        Assert.Equal(new ArchiveSpan { FromTime = 1_000_001, ToTime = 1_010_000, ToRevision = 10 }, status.Spans[0]);

        string metrics = await server.Http.GetStringAsync("/metrics", Token);
        // Only root gets the details of a problem while authentication is on.
        Assert.DoesNotMatch("(?m)^(?!etcd_health_problem_detail_info).*hidden", metrics);
        string[] expected =
        [
            "lag_seconds 1.5", "oldest_recoverable_timestamp_seconds 1000", "newest_recoverable_timestamp_seconds 1030", "gaps 1",
            "last_base_timestamp_seconds 0", "last_passed_proof_timestamp_seconds 1025", "last_proof_failed 0", "proof_overdue 1",
            "failing_jobs 1",
        ];
        Assert.All(expected, line => Assert.Contains($"\netcd_archive_{line}\n", metrics, StringComparison.Ordinal));
        Assert.Contains("etcd_health_check{check=\"archive-writing\"} 2\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public void Checks_EachProblem_HasItsLevel()
    {
        Problem problem = new("cause", "fix");
        (ArchiveStatus Status, int Hours, string Check, Severity Level)[] cases =
        [
            (s_healthy with { Spans = [], IsRead = false }, 2, "writing", Severity.Unknown),
            (s_healthy with { Spans = [], IsRead = true }, 2, "writing", Severity.Warning),
            (s_healthy with { Fork = problem }, 2, "fork", Severity.Error),
            (s_healthy with { IgnoredFence = problem }, 2, "fork", Severity.Warning),
            (s_healthy with { Spans = [], Ahead = At(40) }, 2, "writing", Severity.Warning),
            (s_healthy with { MissingKey = problem }, 2, "history", Severity.Warning),
            (s_healthy with { Problems = [problem] }, 2, "writing", Severity.Warning),
            (s_healthy with { Problems = [problem], Lag = TimeSpan.FromMinutes(1) }, 2, "writing", Severity.Error),
            (s_healthy, 0, "history", Severity.Warning),
            (s_healthy with { Loss = problem }, 2, "history", Severity.Warning),
            (s_healthy with { LastProof = s_healthy.LastProof! with { Failure = "differs" } }, 2, "proof", Severity.Error),
            (s_healthy, 50, "proof", Severity.Warning),
            (s_healthy with { Versioning = problem }, 2, "retention", Severity.Warning),
        ];
        Assert.All(cases, static each => Assert.Equal(
            [($"archive-{each.Check}", each.Level)],
            ArchiveHealth.ProblemsOf(each.Status, s_start.AddHours(each.Hours)).Select(static found => (found.Check, found.Level))));
    }

    [Fact]
    public void Problems_ByLagAndProof_AreAdded()
    {
        Assert.Empty(ProblemsOf(s_healthy with { Lag = TimeSpan.FromSeconds(59) }, hours: 48));
        Assert.Empty(ProblemsOf(s_healthy with { ProofInterval = TimeSpan.Zero }, hours: 1000));
        Assert.Equal(
            ["the writes of the last 1m1s cannot be restored yet"], ProblemsOf(s_healthy with { Lag = TimeSpan.FromSeconds(61.5) }, 2));
        Assert.Equal(["cause"], ProblemsOf(s_healthy with { Lag = TimeSpan.FromHours(1), Problems = [new("cause", "fix")] }, hours: 2));
        Assert.Equal(
            ["the last proof failed: differs"],
            ProblemsOf(s_healthy with { LastProof = s_healthy.LastProof! with { Failure = "differs" } }, 50));
        Assert.All(
            [s_healthy, s_healthy with { LastProof = null }],
            static status => Assert.StartsWith(
                "no proof has passed", Assert.Single(ProblemsOf(status, hours: 50)), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_WithoutALeader_IsNotStarting()
    {
        bool hasLeader = true;
        await using ApiServer server = await ApiServer.StartAsync(through: member => InterceptedMember.Wrap(
            InterceptedMember.Wrap(member, "get_Archive", static _ => s_healthy with { Spans = [] }), "get_HasLeader", _ => hasLeader));
        hasLeader = false;
        ArchiveStatusResponse status = await AskAsync(server);
        Assert.False(status.Starting);
        Assert.StartsWith("there is no leader", Assert.Single(status.Problems).Message, StringComparison.Ordinal);
    }

    private static string[] ProblemsOf(ArchiveStatus status, int hours) =>
        [.. ArchiveHealth.ProblemsOf(status, s_start.AddHours(hours)).Select(static problem => problem.Message)];

    private static Mark At(double seconds) => new((ulong)seconds, (long)seconds, s_start.AddSeconds(seconds), s_start);

    private static Task<ArchiveStatusResponse> AskAsync(ApiServer server) =>
        server.Client.CallAsync<ArchiveStatusResponse>("/archivepb.Archive/Status", new ArchiveStatusRequest());
}
