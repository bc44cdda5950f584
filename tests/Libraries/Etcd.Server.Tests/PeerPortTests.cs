using System.Net;
using Etcd.Audit.Records;
using Etcd.Foundation.Logging;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;
using Etcd.TestKit;

namespace Etcd.Server.Tests;

public sealed class PeerPortTests : ILogSink
{
    private readonly List<string> _lines = [];

    [Fact]
    public void Rejections_FromManyAddresses_GetTenLinesAMinuteAndAreAllCounted()
    {
        var clock = new ManualTimerClock();
        var audit = new PeerAudit(audit: null, clock, new Logger(this, LogLevel.Info, clock));

        for (int i = 0; i < 100; i++)
            Reject(1, $"cause {i}");
        for (int i = 2; i < 102; i++)
            Reject(i, "cause");
        Assert.Equal(10, _lines.Count);
        Assert.Equal(TimeSpan.FromMinutes(1), clock.Due);
        clock.Fire();
        Reject(1, "cause 0");

        Assert.Equal(["10.0.0.1 97", "others 93", "10.0.0.1:9 0"], _lines[10..]);

        void Reject(int host, string error) =>
            audit.Reject(new PeerRequest(Verbs.MemberJoin, IPEndPoint.Parse($"10.0.0.{host}:9")), "rejected", error, "fix");
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2", "10.0.0.1")]
    [InlineData("127.0.1.1", "10.0.0.2", null)]
    [InlineData("127.0.1.1", "127.0.1.1", "127.0.1.1")]
    [InlineData("127.0.1.1 10.0.0.1", "10.0.0.2", "10.0.0.1")]
    [InlineData("10.0.0.1 fe80::1 fd00::1", "fd00::2", "fd00::1")]
    [InlineData("10.0.0.1", "fd00::2", null)]
    public void Source_OfANamedMember_IsAnAddressThatReachesTheTarget(string own, string target, string? chosen) =>
        Assert.Equal(chosen, PeerSource.Choose(own.Split(' ').Select(IPAddress.Parse), [IPAddress.Parse(target)])?.ToString());

    [Fact]
    public void Repair_WhenTheOthersWithholdTheirDatabases_IsNotBegunAndSaysWhy()
    {
        RepairPlan plan = RepairPlan.Decide(1, 2, [Other(2, DatabaseCondition.Withheld), Other(3, DatabaseCondition.Withheld)], true);
        RepairPlan mixed = RepairPlan.Decide(1, 2, [Other(2, DatabaseCondition.Withheld), Other(3, DatabaseCondition.Sound)], true);

        Assert.True(plan is { Source: null, IsFinal: true });
        Assert.Contains("--peer-trusted-ca-file", plan.Obstacle, StringComparison.Ordinal);
        Assert.Equal(3ul, mixed.Source?.Id);

        static (StoredMember, PeerHealth?) Other(ulong id, DatabaseCondition condition) =>
            (new StoredMember(id), new PeerHealth(condition));
    }

    void ILogSink.Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        LogField[] all = fields.ToArray();
        _lines.Add($"{ValueOf("remote-addr")} {ValueOf("suppressed") ?? 0}");

        object? ValueOf(string name) => all.Where(field => field.Name == name).Select(static field => field.Value).FirstOrDefault();
    }
}
