using System.Text;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Applying;
using Etcd.Server.Versions;
using Etcd.Store.Membership;

namespace Etcd.Server.Publishing;

/// <summary>Tells the cluster this member's name and client URLs, in the words that all its members understand.</summary>
internal sealed class Publisher(
    ulong memberId, ulong clusterId, MemberOptions options, VersionProposals proposals, ClusterDialect dialect, Cluster cluster,
    AppliedPosition applied, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_retry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(10);

    private StoredMember Self => new(memberId) { Name = options.Name, ClientUrls = options.ClientUrls };

    /// <summary>Returns when the cluster has accepted this member's attributes and has decided on a version, however long it takes to find
    /// a leader: only then clients can be served.</summary>
    public async Task PublishAsync(CancellationToken stopping)
    {
        while (true)
        {
            FailPoint.Reach("beforePublishing");
            ulong snapshot = applied.SnapshotIndex;
            Task<EtcdError?> attempt = TryPublishAsync(stopping);
            while (!attempt.IsCompleted && applied.SnapshotIndex == snapshot)
                await Task.WhenAny(attempt, Task.Delay(s_retry, clock, CancellationToken.None));
            // An entry inside the leader's snapshot is never applied here, so the member would not serve until the proposal's timeout.
            if (!attempt.IsCompleted)
                continue;
            EtcdError? refused = await attempt;
            if (refused is null)
                break;
            log.Warn("failed to publish local member to cluster through raft", ("error", refused.Message));
            if (refused == EtcdError.Stopped)
                throw new EtcdException(refused);
            await Task.Delay(s_retry, clock, stopping);
        }
        log.Info(
            "published local member to cluster through raft",
            LogField.Hex("local-member-id", memberId),
            ("local-member-attributes", $"{{Name:{options.Name} ClientURLs:[{string.Join(' ', options.ClientUrls)}]}}"),
            LogField.Hex("cluster-id", clusterId),
            ("publish-timeout", options.RequestTimeout));
        while (cluster.Current.Version is null)
            await Task.Delay(s_poll, clock, stopping);
    }

    private async Task<EtcdError?> TryPublishAsync(CancellationToken stopping)
    {
        try
        {
            return await dialect.SpeaksV2Async(stopping)
                ? await proposals.PutV2Async($"/0/members/{memberId:x}/attributes", Encoding.UTF8.GetString(MemberJson.EncodeAttributes(Self)), stopping)
                : await proposals.SetAttributesAsync(memberId, options.Name, options.ClientUrls, stopping);
        }
        catch (EtcdException refusal)
        {
            return refusal.Error;
        }
    }
}
