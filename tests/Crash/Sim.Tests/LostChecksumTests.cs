using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

public sealed class LostChecksumTests
{
    /// <summary>In this run a power cut takes a member's checksums, and its log has the update of a v2 directory, which Go's 3.5 rejects.
    /// </summary>
    [Fact]
    public void Member_ThatLostItsChecksums_DoesNotReplayItsLogAsGos() =>
        Assert.Empty(ClusterRun.Run(RunPlan.For(179940733500056)).Findings);
}
