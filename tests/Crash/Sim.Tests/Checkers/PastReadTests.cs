using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class PastReadTests
{
    [Theory]
    [InlineData(8)]
    [InlineData(9, "read of nowhere")]
    public void LastRevision_BeforeTheLogOfARebuiltClusterBegins_MayHaveBeenRead(long revision, params string[] expected)
    {
        (var findings, var history) = (new Findings(), new History());
        var log = new RevisionLog(findings);
        log.BeginAfter(8);
        history.Add(new PastRead(revision, revision, []) { Reader = "a client" });

        new RevisionChecker(log, findings).Check(history);

        Assert.Equal(expected, findings.All.Select(static finding => finding.Check));
    }
}
