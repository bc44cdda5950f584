using System.Net.Sockets;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.App.Commands.Init;

/// <summary>Checks that no member of a lost cluster responds. The archive's silence does not show that: archiving may fail.</summary>
internal static class LostCluster
{
    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(2);

    /// <exception cref="BootException">A member's peer port is open.</exception>
    public static async Task CheckNoneRespondsAsync(IEnumerable<StoredMember> members, CancellationToken cancellationToken)
    {
        string?[] found = await Task.WhenAll(members.SelectMany(
            static member => member.PeerUrls,
            async (member, url) => await RespondsAsync(url, cancellationToken) ? $"{member.Name} at {url}" : null));
        if (found.OfType<string>().ToArray() is [_, ..] running)
        {
            throw new BootException(
                $"the cluster seems to be alive: the port of {string.Join(", ", running)} is open",
                "for a drill, add --copy --dir drill. If a member has survived, stop it and run `etcdutl recover` there, "
                + "which takes the newer of its data and the archive. If that is another server, add --force. "
                + "If you cannot stop the old members, see docs/recover/replace-a-site.md");
        }
    }

    private static async Task<bool> RespondsAsync(string peerUrl, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return false;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_connectLimit);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(url.IdnHost, url.Port, limit.Token);
            return true;
        }
        catch (Exception silence) when (silence is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
