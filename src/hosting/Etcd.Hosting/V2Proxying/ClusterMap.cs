using Etcd.Foundation.Logging;
using Etcd.Proxy;
using Etcd.Server.Peers;

namespace Etcd.Hosting.V2Proxying;

/// <summary>Asks the members for the members, and remembers where to ask next time.</summary>
internal sealed class ClusterMap(IReadOnlyList<string> peerUrls, PeerLinks peers, ProxyStateFile state, Logger log)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private IReadOnlyList<string> _peerUrls = peerUrls;
    // A refresh that fails says nothing about the members' client ports.
    private IReadOnlyList<string> _clientUrls = [];

    /// <summary>The client URLs of all members; the last known ones if no member answers.</summary>
    public async Task<IReadOnlyList<string>> FindClientUrlsAsync(CancellationToken cancellationToken)
    {
        foreach (string url in _peerUrls)
        {
            try
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                limit.CancelAfter(s_patience);
                PeerMembers found = await peers.Calls.MembersAsync(url, limit.Token);
                string[] known = [.. found.Members.SelectMany(static member => member.PeerUrls).Order(StringComparer.Ordinal)];
                if (known.Length == 0)
                    continue;
                Remember(known);
                return _clientUrls = [.. found.Members.SelectMany(static member => member.ClientUrls).Order(StringComparer.Ordinal)];
            }
            catch (Exception exception) when (exception is PeerCallException || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                log.Warn("failed to get cluster response", ("address", url), LogField.Error(exception));
            }
        }
        log.Warn("no member returned the member list; check that one of these URLs is up", ("peer-urls", _peerUrls));
        return _clientUrls;
    }

    private void Remember(string[] known)
    {
        bool isNews = !_peerUrls.ToHashSet(StringComparer.Ordinal).SetEquals(known);
        if (!isNews && File.Exists(state.Path))
            return;
        if (isNews)
            log.Info("updated peer URLs", ("from", _peerUrls), ("to", known));
        _peerUrls = known;
        try
        {
            state.Write(known);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to write cluster file", ("path", state.Path), LogField.Error(exception));
        }
    }
}
