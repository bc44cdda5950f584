using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Remedies;

namespace Etcd.Console.Live;

/// <summary>The cluster as the overview shows it: members, findings, and the last minute.</summary>
internal sealed class ClusterLook(ClusterAsker asker, string clusterName)
{
    private const int MostPoints = 60;
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(5);

    private FindingHistory _findings = new();
    private ClusterRates _rates = new();
    private readonly Queue<HistoryPoint> _history = new();

    public async Task<byte[]> LookAsync(CancellationToken cancellationToken)
    {
        ClusterFacts facts = _rates.Measure(await asker.AskAsync(cancellationToken), out HistoryPoint point);
        _history.Enqueue(point);
        if (_history.Count > MostPoints)
            _history.Dequeue();
        // A member that is down cannot say how it was started, so it may have been started as this one was.
        bool mayLackService = !SystemdService.RunsThisProcess;
        Diagnosis diagnosis = _findings.Date(Diagnosis.Of(facts, ["etcdctl"], mayLackService), facts.AskedAt);
        diagnosis = diagnosis with { Findings = [.. diagnosis.Findings.Where(finding => !finding.MayPass || facts.AskedAt - finding.Since > s_moment)] };
        return Snapshot.Write(asker, clusterName, facts, diagnosis, _rates, _history);
    }

    public void Forget()
    {
        (_findings, _rates) = (new FindingHistory(), new ClusterRates());
        _history.Clear();
    }
}
