using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Etcd.Tls;

namespace Etcd.App.Commands.Adopt;

/// <summary>The cluster of a member that is to be adopted. It is asked at its peer ports, which need no user.</summary>
internal sealed record ExistingCluster(StoredMember Self, IReadOnlyList<StoredMember> Others)
{
    /// <summary>Go's etcd lacks this route.</summary>
    private const string OwnRoute = "/members/condition";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    /// <exception cref="BootException">A member is down, or runs Go's etcd.</exception>
    public static async Task<ExistingCluster> AskAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        using TlsPolicy tls = TransportPolicies.LoadOne(options.PeerTls.Settings, Logger.None);
        PeerSource source = PeerSide.SourceOf(options);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = tls.ClientOptions(),
            ConnectCallback = async (call, token) =>
                new NetworkStream(await source.ConnectAsync(call.DnsEndPoint, isForPolling: false, token), ownsSocket: true),
        };
        using var http = new HttpClient(handler) { Timeout = s_limit, MaxResponseContentBufferSize = InputLimit.Response.MaxBytes };

        string ownUrl = options.Member.PeerUrls[0];
        StoredMember[] members = Parse(await GetAsync(options.Member.Name, ownUrl, "/members") ?? "[]");
        StoredMember self = members.FirstOrDefault(member => member.PeerUrls.Intersect(options.Member.PeerUrls).Any())
            ?? throw new BootException($"the cluster has no member at {ownUrl}", "correct the peer URL with `etcdctl member update`");
        string?[] responses = await Task.WhenAll(members.Select(member => GetAsync(member.Name, member.PeerUrls[0], OwnRoute)));
        if (members.Where((_, i) => responses[i] is null).Select(static member => member.Name).ToArray() is [_, ..] foreign)
        {
            throw new BootException(
                $"Go's etcd, or an early release of this one, still runs on {string.Join(", ", foreign)}",
                "first run this server on every member, one at a time, with the settings that it has; then adopt them");
        }
        return new ExistingCluster(self, [.. members.Where(member => member.Id != self.Id)]);

        async Task<string?> GetAsync(string name, string url, string path)
        {
            if (!url.StartsWith("https://", StringComparison.Ordinal))
                throw new BootException($"member {name} has no TLS at its peer URL {url}", "turn on TLS between the members first");
            try
            {
                return await http.GetStringAsync(new Uri(url + path), cancellationToken);
            }
            catch (HttpRequestException failure) when (failure.StatusCode == HttpStatusCode.NotFound)
            {
                return null;
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                throw new BootException(
                    $"member {name} does not respond at {url}: {failure.GetBaseException().Message}",
                    "start it, or remove it: adopting restarts a member, so all must run");
            }
        }
    }

    private static StoredMember[] Parse(string json)
    {
        using var list = JsonDocument.Parse(json);
        return [.. list.RootElement.EnumerateArray().Select(static member => new StoredMember(member.GetProperty("id").GetUInt64())
        {
            Name = member.TryGetProperty("name", out JsonElement name) ? name.ToString() : "",
            PeerUrls = [.. member.GetProperty("peerURLs").EnumerateArray().Select(static url => url.ToString())],
        })];
    }
}
