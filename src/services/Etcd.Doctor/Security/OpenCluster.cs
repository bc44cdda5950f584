using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Security;

/// <summary>The one security finding that plain <c>doctor</c> mentions: callers need neither a user nor a certificate.</summary>
/// <remarks>It makes no handshake that a member would reject and log, because monitoring runs <c>doctor</c> every minute.</remarks>
public static class OpenCluster
{
    /// <param name="hasCertificate">The client shows one.</param>
    /// <param name="isAnonymous">It has no password or token either.</param>
    /// <returns>One sentence; null if the cluster is not known to be open.</returns>
    public static async Task<string?> DescribeAsync(
        ClusterFacts cluster, EtcdClient client, bool hasCertificate, bool isAnonymous, CancellationToken cancellationToken)
    {
        if (cluster.Leader is null || await AuthSwitch.IsOnAsync(cluster, client, isAnonymous, cancellationToken) != false)
            return null;
        MemberReply<SecurityFactsResponse>[] replies = await Task.WhenAll(cluster.Answering.Select(member => MemberCall.AskAsync(
            member, (one, token) => client.Maintenance.SecurityFactsAsync(one.Endpoint, token), "", cancellationToken)));
        string[] open = [.. replies.SelectMany(reply => OpenUrls(reply, hasCertificate))];
        if (open.Length == 0)
            return null;
        string url = open.FirstOrDefault(static url => !(Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.IsLoopback))
            ?? open[0];
        return $"anybody who reaches {url} may read and change all keys, without a user or a certificate";
    }

    private static IEnumerable<string> OpenUrls(MemberReply<SecurityFactsResponse> reply, bool hasCertificate)
    {
        bool checksCertificates = reply.Response?.Client?.RequiresCertificate ?? hasCertificate;
        IEnumerable<string> urls = reply.Response?.Client?.ListenUrls ?? (IEnumerable<string>)[reply.Member.Endpoint];
        return urls.Where(url =>
            new ListenerFacts(url).IsPlainText || (!checksCertificates && url.StartsWith("https:", StringComparison.Ordinal)));
    }
}
