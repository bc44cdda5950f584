using Etcd.Api;
using Etcd.Foundation.Metrics;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Faults;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Tests.Sickness;

namespace Etcd.Simulation.Tests;

/// <summary>A new method of the API fails here until a client calls it, or it is listed with a reason.</summary>
public sealed class CallTests
{
    private static readonly (string Reason, string Methods)[] s_excused =
    [
        ("other runs call the member below them",
            "Invitations/Invite Certificates/Issue Certificates/Renew Certificates/Rotate Certificates/Revoke "
            + "Encryption/Rotate Archive/Unfence"),
        ("they only report",
            "Invitations/List Certificates/Keys Encryption/Status Archive/Status Security/Facts Monitor/Metrics Traffic/Top "
            + "Monitor/Compare Space/Usage Health/Check Health/List Health/Watch"),
        ("only tests with real processes cover them", "Invitations/Withdraw Invitations/Review History/Find History/Read"),
    ];

    [Fact, SystemTest]
    public void Methods_AreCalledOrExcused()
    {
        SimMember machine = new LoadedCluster().Leader;
        using var api = new EtcdApi(machine.Running!, new ApiOptions(), new MetricRegistry(), machine.Clock!);
        HashSet<string> uncalled = [.. api.Methods.Methods.Select(static method => method.Path.Split('.')[^1])];
        string[] excused = [.. s_excused.SelectMany(static each => each.Methods.Split(' '))];

        foreach (RunPlan plan in PlansWithRareCalls().TakeWhile(_ => uncalled.Count > excused.Length).Take(40))
            uncalled.ExceptWith(ClusterRun.Run(plan).Calls.Keys);

        Assert.Equal(excused.Order(), uncalled.Order());
    }

    private static IEnumerable<RunPlan> PlansWithRareCalls() => Enumerable.Range(1, 100_000)
        .Select(static seed => RunPlan.For((ulong)seed))
        .Where(static plan => plan is { ChangesUsers: true, Downgrades: true, TakesLocks: true }
            and { Members: 3, Grows: false, Preempts: false }
            && plan.Faults.Select(static fault => fault.Kind).ToHashSet().IsSupersetOf([FaultKind.SpareLearners, FaultKind.MoveLeader]));
}
