using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Sockets;

namespace Etcd.Networking.Dns;

/// <summary>Whether two lists of URLs name the same places, host names looked up (docs/formats/peer.md#static-start).</summary>
public static class UrlComparison
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    /// <summary>Names are looked up only if the texts differ; a name that cannot be resolved yet is tried again for 30 s.</summary>
    /// <param name="left">In normal form, sorted; as is <paramref name="right"/>.</param>
    /// <returns>Why they are different; null if they are the same.</returns>
    public static async Task<string?> FindDifferenceAsync(IReadOnlyList<string> left, IReadOnlyList<string> right, TimeProvider clock, CancellationToken cancellationToken)
    {
        if (left.SequenceEqual(right))
            return null;
        if (left.Count != right.Count)
            return $"len({Print(left)}) != len({Print(right)})";
        long started = clock.GetTimestamp();
        while (true)
        {
            try
            {
                string[] leftResolved = await ResolveAsync(left, cancellationToken), rightResolved = await ResolveAsync(right, cancellationToken);
                return leftResolved.SequenceEqual(rightResolved)
                    ? null
                    : $"resolved urls: {Print(leftResolved)} != {Print(rightResolved)}";
            }
            catch (SocketException exception)
            {
                if (clock.GetElapsedTime(started) > s_patience)
                    return $"failed to resolve urls: {exception.Message}";
                await Task.Delay(s_retry, clock, cancellationToken);
            }
        }
    }

    private static async Task<string[]> ResolveAsync(IReadOnlyList<string> urls, CancellationToken cancellationToken)
    {
        string[] resolved = new string[urls.Count];
        for (int i = 0; i < resolved.Length; i++)
            resolved[i] = await ResolveAsync(urls[i], cancellationToken);
        Array.Sort(resolved, StringComparer.Ordinal);
        return resolved;
    }

    private static async Task<string> ResolveAsync(string text, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return text;
        IPAddress address = (await HostAddresses.ResolveAsync(url.IdnHost, cancellationToken))[0];
        return $"{url.Scheme}://{new IPEndPoint(address, url.Port)}";
    }

    private static string Print(IReadOnlyList<string> urls) => $"[{string.Join(' ', urls)}]";
}
