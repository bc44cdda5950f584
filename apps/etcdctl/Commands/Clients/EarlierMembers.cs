using Etcd.Client;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Commands.Clients;

/// <summary>Finds out whether members of sharp.7, which lack the call that lists keys, have applied all changes so far. It compares
/// applied indexes, because a learner serves no linearizable call.</summary>
/// <param name="list">The response to a linearizable call, so the member that has sent it has applied those changes.</param>
/// <param name="patience">How long a member may take to catch up.</param>
internal sealed class EarlierMembers(EtcdClient client, MemberListResponse list, TimeSpan patience, CancellationToken cancellationToken)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Only a member with <c>--ca-dir</c> has this metric.</summary>
    private static ReadOnlySpan<byte> ManagedMetric => "\netcd_pki_renewal_failing "u8;

    /// <param name="url">The member's client URL that has responded.</param>
    public async Task<Gap> CheckAsync(Member member, MaintenanceClient own, string url)
    {
        try
        {
            MetricsResponse metrics = await own.MetricsAsync(url, new MetricsRequest(), cancellationToken);
            if (metrics.Header.MemberId != member.ID)
                return new Gap(member, GapCause.Elsewhere);
            if (metrics.Text.Span.IndexOf(ManagedMetric) < 0)
                return new Gap(member, GapCause.Unmanaged);
            bool isCurrent = await ReadIndexAsync() is { } index && await AppliesAsync(member, own, url, index);
            return new Gap(member, isCurrent ? GapCause.EarlierAndCurrent : GapCause.EarlierAndBehind);
        }
        catch (EtcdClientException failure)
        {
            return Gap.Of(member, failure);
        }
    }

    private async Task<bool> AppliesAsync(Member member, MaintenanceClient own, string url, ulong index)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (await own.StatusAsync(url, cancellationToken) is var status
            && (status.Header.MemberId != member.ID || status.RaftAppliedIndex < index))
        {
            if (TimeProvider.System.GetElapsedTime(began) >= patience)
                return false;
            await Task.Delay(s_pause, cancellationToken);
        }
        return true;
    }

    /// <returns>The applied index of the member that has sent the list; null if it is out of reach now.</returns>
    private async Task<ulong?> ReadIndexAsync()
    {
        ulong sender = list.Header.MemberId;
        foreach (string url in list.Members.Where(one => one.ID == sender).SelectMany(static one => one.ClientURLs).Union(client.Endpoints))
        {
            try
            {
                if (await client.Maintenance.StatusAsync(url, cancellationToken) is var status && status.Header.MemberId == sender)
                    return status.RaftAppliedIndex;
            }
            catch (EtcdClientException)
            {
                // Another URL may lead to it.
            }
        }
        return null;
    }
}
