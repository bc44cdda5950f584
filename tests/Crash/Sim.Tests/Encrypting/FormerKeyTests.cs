using Etcd.Archive.Format;
using Etcd.Simulation.Cluster;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Tests.Encrypting;

/// <summary>A member warns for as long as its archive has an object that its keys do not open.</summary>
public sealed class FormerKeyTests
{
    [Fact]
    public void FormerKey_DroppedWhileTheArchiveNeedsIt_IsReportedUntilItIsBack()
    {
        var secrets = new SecretCluster(members: 1, archives: true);
        (SimMember member, var second) = (secrets.Members[0], new MemoryKeySource("second"));
        secrets.SwitchOn();
        secrets.Cluster.Idle(30);
        secrets.Restart(member, second, secrets.Source);
        secrets.WaitUntilDone();
        secrets.Cluster.Idle(30);
        Assert.Null(member.Running!.Archive!.MissingKey);

        secrets.Restart(member, second);
        secrets.Cluster.Idle(30);
        Assert.Contains("needs first", member.Running!.Archive!.MissingKey?.Message, StringComparison.Ordinal);

        secrets.Restart(member, second, secrets.Source);
        secrets.Cluster.Idle(30);
        Assert.Null(member.Running!.Archive!.MissingKey);
    }

    [Fact]
    public void FormerKey_ThatOnlyALaterBaseNeeds_IsReported()
    {
        var secrets = new SecretCluster(members: 1, archives: true);
        (SimMember member, var second, var third) = (secrets.Members[0], new MemoryKeySource("second"), new MemoryKeySource("third"));
        secrets.SwitchOn();
        secrets.Cluster.Idle(30);
        secrets.Restart(member, second, secrets.Source);
        secrets.WaitUntilDone();
        secrets.Cluster.Idle(30);
        secrets.Restart(member, third, second, secrets.Source);
        secrets.WaitUntilDone();
        secrets.Cluster.Idle(30);
        Assert.Null(member.Running!.Archive!.MissingKey);

        secrets.Restart(member, third, secrets.Source);
        secrets.Cluster.Idle(30);

        Assert.Contains("needs second", member.Running!.Archive!.MissingKey?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("first")]
    [InlineData("third")]
    public void FormerKey_ThatOnlySegmentsNeed_IsReported(string nextKey)
    {
        var secrets = new SecretCluster(members: 1, archives: true);
        (SimMember member, var second, var next) = (secrets.Members[0], new MemoryKeySource("second"), new MemoryKeySource(nextKey));
        secrets.SwitchOn();
        secrets.Cluster.Idle(30);
        secrets.Cluster.Bucket.IsUnreachable = static (_, name) => name.Contains("/parts/", StringComparison.Ordinal);
        secrets.Restart(member, second, secrets.Source);
        secrets.Cluster.Write(5);
        secrets.Restart(member, next, second, secrets.Source);
        secrets.Cluster.Bucket.IsUnreachable = static (_, _) => false;
        secrets.Cluster.Write(30);
        secrets.WaitUntilDone();
        Assert.DoesNotContain(secrets.Cluster.Timeline.Bases, static each => each.KeyNames == "second");
        Assert.Null(member.Running!.Archive!.MissingKey);

        secrets.Restart(member, next, secrets.Source);
        secrets.Cluster.Idle(30);

        Assert.Matches("the segment of revision .* needs second", member.Running!.Archive!.MissingKey?.Message);
    }

    [Fact]
    public void FormerKey_ThatOnlyATimelineFromBeforeARestoreNeeds_IsReportedUntilTheRetentionDeletesIt()
    {
        (SecretCluster restored, MemoryKeySource second) = Restore();
        SimMember member = restored.Members[0];

        restored.Restart(member, second);
        restored.Cluster.Idle(30);
        Assert.Contains("in timeline 1 needs first", member.Running!.Archive!.MissingKey?.Message, StringComparison.Ordinal);

        restored.Cluster.Write(600);
        Assert.Null(member.Running.Archive.MissingKey);
    }

    [Fact]
    public void FormerKey_ThatOnlyOneMemberLacks_IsReportedByIt_AlthoughItDoesNotWriteTheArchive()
    {
        (SecretCluster secrets, MemoryKeySource second) = ChangeKeyOfThreeMembers();
        SimMember reader = secrets.Members.First(static member => member.Running!.Archive!.WriterId != member.Running.MemberId);

        secrets.Restart(reader, second);
        secrets.Cluster.Idle(10);

        Assert.NotEqual(reader.Running!.MemberId, reader.Running.Archive!.WriterId);
        Assert.Equal([reader], secrets.Members.Where(static member => member.Running!.Archive!.MissingKey is not null));
    }

    [Theory]
    [InlineData("bucket")]
    [InlineData("key source")]
    public void FormerKey_WhileItCannotBeChecked_StaysReported(string down)
    {
        (SecretCluster secrets, MemoryKeySource second) = ChangeKeyOfThreeMembers();
        SimMember reader = secrets.Members.First(static member => member.Running!.Archive!.WriterId != member.Running.MemberId);
        var former = new MemoryKeySource("replaced");
        secrets.Restart(reader, second, former);
        secrets.Cluster.Idle(10);
        Assert.NotNull(reader.Running!.Archive!.MissingKey);

        if (down == "bucket")
            secrets.Cluster.Bucket.IsUnreachable = static (_, name) => name.Contains("/parts/", StringComparison.Ordinal);
        else
            (former.Name, former.IsSealed) = ("first", true);
        secrets.Cluster.Idle(60);

        Assert.Contains("needs first", reader.Running.Archive.MissingKey?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void EarlierTimeline_ThatCannotBeRead_IsReported_AndStopsNoBase()
    {
        SecretCluster restored = Restore().Restored;
        SimMember member = restored.Members[0];
        DateTimeOffset? lastBase = member.Running!.Archive!.LastBaseTime;
        string earlier = new ObjectNames(1).Bases;

        restored.Cluster.Bucket.IsUnreachable = (_, name) => name.StartsWith(earlier, StringComparison.Ordinal);
        restored.Cluster.Write(180);
        Assert.True(member.Running.Archive.LastBaseTime > lastBase);
        Assert.StartsWith("failed to check the archive's history", Assert.Single(member.Running.Archive.Problems).Message);

        restored.Cluster.Bucket.IsUnreachable = static (_, _) => false;
        restored.Cluster.Idle(90);
        Assert.Empty(member.Running.Archive.Problems);
    }

    private static (SecretCluster Secrets, MemoryKeySource Second) ChangeKeyOfThreeMembers()
    {
        var secrets = new SecretCluster(archives: true);
        var second = new MemoryKeySource("second");
        secrets.SwitchOn();
        secrets.Cluster.Idle(30);
        foreach (SimMember member in secrets.Members)
            secrets.Restart(member, secrets.Source, second);
        foreach (SimMember member in secrets.Members)
            secrets.Restart(member, second, secrets.Source);
        secrets.WaitUntilDone();
        secrets.Cluster.Idle(60);
        return (secrets, second);
    }

    /// <summary>Starts a member whose archive has an earlier timeline with the former key. It has that key and a second one.</summary>
    private static (SecretCluster Restored, MemoryKeySource Second) Restore()
    {
        var old = new SecretCluster(members: 1, archives: true);
        old.SwitchOn();
        old.Cluster.Idle(30);
        old.Cluster.Kill();
        var restored = new SecretCluster(members: 1, archives: true, beside: old.Cluster, settings: static options => options with
        {
            InitialClusterToken = "new",
            Archive = options.Archive with { Retention = TimeSpan.FromMinutes(5), BaseInterval = TimeSpan.FromMinutes(1) },
        });
        (SimMember member, var second) = (restored.Members[0], new MemoryKeySource("second"));
        restored.Cluster.Kill();
        Claim.Restored.Write(member.Disk, "/data/member");
        restored.Restart(member, second, old.Source);
        restored.Cluster.Write(60);
        Assert.Equal((2, null), (member.Running!.Archive!.Timeline, member.Running.Archive.MissingKey));
        return (restored, second);
    }
}
