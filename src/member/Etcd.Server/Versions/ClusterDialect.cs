using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Versions;

/// <summary>Which requests members use to tell each other about the cluster (docs/formats/peer.md#membership-in-the-log): v2
/// requests, which 3.7 dies of, or requests of their own, which 3.4 dies of.</summary>
internal sealed class ClusterDialect(ulong memberId, Cluster cluster, PeerQuestions questions, TimeProvider clock)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_retry = TimeSpan.FromMilliseconds(100);
    private const int Attempts = 20;

    /// <summary>Waits until the log has told this member what its cluster is. While it replays its log or waits for the first leader it
    /// knows too little, and a wrong guess can end the others.</summary>
    public async Task<bool> SpeaksV2Async(CancellationToken cancellationToken)
    {
        while (cluster.Current.Find(memberId) is null || cluster.Current.Version is null)
            await Task.Delay(s_poll, clock, cancellationToken);
        SurveyResult? found = null;
        for (int attempt = 0; IsProvisional && attempt < Attempts && found is not { IsComplete: true }; attempt++)
        {
            if (attempt > 0)
                await Task.Delay(s_retry, clock, cancellationToken);
            found = await questions.SurveyAsync(memberId, cluster.Current, cancellationToken);
        }
        return IsProvisional ? found is not { AllKnowV35: true } : cluster.Current.Version < ClusterVersion.V35;
    }

    private bool IsProvisional => cluster.Current.Version == VersionMonitor.Provisional;
}
