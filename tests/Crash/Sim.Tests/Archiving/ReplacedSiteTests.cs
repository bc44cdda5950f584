using Etcd.Server.Boot;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Two members of three return after the third was made a cluster of its own. It tells them that they are removed, and then
/// they can no longer reach it.</summary>
public sealed class ReplacedSiteTests
{
    private const string Mark = "/data/member/removed";

    private readonly ArchivingCluster _cluster = new();
    private readonly SimMember[] _old;

    public ReplacedSiteTests()
    {
        _old = [.. _cluster.Members.Take(2)];
        _cluster.Kill();
        _cluster.Members[2].Options.ForceNewCluster = true;
        Start(_cluster.Members[2]);
        Start(_old);
        _cluster.Kill();
    }

    [Fact]
    public void OldMembers_StayOut_UntilTheOperatorDeletesTheNamedFile()
    {
        Start(_old);
        _cluster.Write(1);

        Assert.Equal(0, _cluster.Revision);
        foreach (SimMember member in _old)
        {
            BootException rejection = Assert.IsType<BootException>(member.BootFailure);
            Assert.Equal(0, rejection.ExitCode);
            Assert.Contains(Mark, rejection.Fix?.Replace('\\', '/'), StringComparison.Ordinal);
            member.Disk.DeleteFile(Mark);
        }
        _cluster.Idle(10);
        _cluster.Write(1);
        Assert.NotEqual(0, _cluster.Revision);
    }

    [Fact]
    public void OldMember_ThatIsForcedOnce_ServesAfterItsNextStartToo()
    {
        _old[0].Options.ForceNewCluster = true;
        Start(_old[0]);
        _cluster.Kill();
        _old[0].Options.ForceNewCluster = false;

        Start(_old[0]);

        Assert.True(_old[0].Running?.IsReady);
    }

    private void Start(params SimMember[] members)
    {
        Array.ForEach(members, static member => member.Boot(TimeSpan.Zero));
        _cluster.Idle(8);
    }
}
