using System.Text.Json.Nodes;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Rpc;
using Etcdctl.Commands.Archive;

namespace Etcdctl.Tests.Commands;

public sealed class ArchiveReportTests
{
    private const string Url = "s3://backups/etcd";
    private const long Week = 7 * 24 * 3_600_000;

    [Theory]
    [InlineData(Url, Week, null)]
    [InlineData("", Week, "runs without --archive-url")]
    [InlineData("s3://other", Week, "archives to s3://other")]
    [InlineData(Url, 10_000, "has --archive-retention 10s, and a 168h0m0s")]
    public void Members_ThatDifferInASetting_AreNotHealthy(string url, long retentionMs, string? expected)
    {
        ArchiveStatusResponse writer = Status(1, "a", Url, Week);
        writer.Spans.Add(new ArchiveSpan { ToRevision = 5 });

        var report = new StatusReport([Status(2, "b", url, retentionMs), writer]);

        Assert.Equal(expected is null, report.IsHealthy);
        Assert.Equal(expected, (string?)JsonNode.Parse(report.ToJson())!["problems"]!.AsArray().SingleOrDefault()?["message"]);
    }

    [Theory]
    [InlineData(90UL, 0, true)]
    [InlineData(90UL, 60_000, false)]
    [InlineData(50UL, 0, false)]
    public void Lag_OfAMember_CountsUnlessAnotherHasSeenTheArchiveKeepUp(ulong writersIndex, long writersLagMs, bool isHealthy)
    {
        ArchiveStatusResponse writer = Status(1, "a", Url, Week), hung = Status(2, "b", Url, Week);
        writer.Spans.Add(new ArchiveSpan { ToRevision = 5 });
        (writer.RestorableIndex, writer.LagMs, hung.RestorableIndex, hung.LagMs) = (writersIndex, writersLagMs, 50, 72_000);
        hung.Problems.Add(new ArchiveFault { Message = "the writes of the last 1m12s cannot be restored yet" });

        Assert.Equal(isHealthy, new StatusReport([hung, writer]).IsHealthy);
    }

    [Fact]
    public void Writer_ThatDidNotRespond_IsNotHealthy()
    {
        ArchiveStatusResponse other = Status(2, "b", Url, Week);
        other.Spans.Add(new ArchiveSpan { ToRevision = 5 });
        Assert.False(new StatusReport([other]).IsHealthy);
    }

    [Theory]
    [InlineData(3000, 200, 8L)]
    [InlineData(1000, 201, 8L)]
    [InlineData(3000, 201, null)]
    public void RestoreTime_AfterANewBaseWithTwiceTheRevisions_IsWithheld(long baseTime, long revision, long? seconds)
    {
        ArchiveStatusResponse writer = Status(1, "a", Url, Week);
        (writer.LastBaseTime, writer.LastProof) = (baseTime, new ArchiveProof { Time = 2000, Revision = 100, TookMs = 7500 });
        writer.Spans.Add(new ArchiveSpan { ToRevision = revision });

        Assert.Equal(seconds, (long?)JsonNode.Parse(new StatusReport([writer]).ToJson())!["restoreSeconds"]);
    }

    private static ArchiveStatusResponse Status(ulong id, string name, string url, long retentionMs) =>
        new() { Header = new ResponseHeader { MemberId = id }, Member = name, WriterId = 1, Url = url, RetentionMs = retentionMs };
}
