using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;
using Etcd.Simulation.Tests.Encrypting;
using Etcd.Simulation.Tests.Repairing;

namespace Etcd.Simulation.Tests;

/// <summary>A stop waits for the member's jobs, so no job may wait for a response from a loop that the stop has ended.</summary>
public sealed class StopTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Stop_WhileOneLoopOwesAResponse_Completes(bool isDamaged)
    {
        string[] loops = [.. NewCluster().Members[0].Executor!.LoopNames];
        Assert.Contains("etcd-encryption", loops);

        Assert.DoesNotContain(loops, loop => !StopsDespiteStalled(loop, isDamaged));
    }

    private static SecretCluster NewCluster()
    {
        // No snapshot may become due: its commit would meet the damaged pages, which stops a member.
        var secrets = new SecretCluster(
            archives: true, settings: static options => options with { ScrubInterval = TimeSpan.FromSeconds(1), SnapshotCount = 10_000 });
        secrets.SwitchOn();
        secrets.Cluster.Idle(5);
        return secrets;
    }

    private static bool StopsDespiteStalled(string loop, bool isDamaged)
    {
        SecretCluster secrets = NewCluster();
        SimMember member = secrets.Members.First(static each => each.Running!.LeaderId == each.Running.MemberId);
        if (isDamaged)
        {
            secrets.Source.IsSealed = true; // The member then asks for its key again and again, and does not stop by itself.
            DamagedCluster.DamageEveryPage(member);
        }
        member.Executor!.Stall(loop, TimeSpan.MaxValue / 2);
        secrets.Cluster.Idle(5);
        SimProcess process = member.Process!;

        member.Restart();
        secrets.Cluster.Idle(20);

        return process.IsDead;
    }
}
