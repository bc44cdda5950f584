using Etcd.Doctor.Reading;
using Etcd.Doctor.Traffic;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Traffic;
using Google.Protobuf;

namespace Etcd.Doctor.Tests;

public sealed class TrafficReportTests
{
    [Fact]
    public void Users_OfSeveralMembers_AddUpWithWhatEachMayHaveMissed()
    {
        MemberReply<TopResponse> first = Reply(1, unlisted: 3, Row("ann", 50, 1), Row("bob", 40, 0));
        var report = new TrafficReport(
            new TopRequest(), [first, first, Reply(2, unlisted: 7, Row("bob", 20, 2)), new(Clusters.Member(3), null, "down")],
            mostRows: 10);
        Assert.Equal([Row("bob", 60, 2), Row("ann", 50, 8)], report.Users);
        Assert.Equal([("m3", "down")], report.Missing);
    }

    private static RankedName Row(string name, long reads, long error) =>
        new() { Name = ByteString.CopyFromUtf8(name), Usage = new Usage { Reads = reads }, Error = error };

    private static MemberReply<TopResponse> Reply(ulong id, long unlisted, params RankedName[] users) =>
        new(Clusters.Member(id), new TopResponse
        {
            Header = new ResponseHeader { MemberId = id },
            Total = new Usage(),
            Users = new Ranking { Names = { users }, UnlistedAtMost = unlisted },
        });
}
