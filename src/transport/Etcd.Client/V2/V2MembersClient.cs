using System.Net;
using System.Text.Json.Serialization;

namespace Etcd.Client.V2;

/// <summary>The members of the cluster in the v2 API.</summary>
internal sealed class V2MembersClient
{
    private const string Root = "/v2/members";

    private readonly V2Connection _connection;

    internal V2MembersClient(V2Connection connection) => _connection = connection;

    public async Task<IReadOnlyList<V2Member>> ListAsync(CancellationToken cancellationToken = default)
    {
        V2Answer answer = await _connection.SendAsync(new V2Request(HttpMethod.Get, Root), cancellationToken).ConfigureAwait(false);
        return answer.Expect(HttpStatusCode.OK).Read(V2Json.Default.MemberList).Members ?? [];
    }

    public async Task<V2Member> LeaderAsync(CancellationToken cancellationToken = default)
    {
        V2Answer answer =
            await _connection.SendAsync(new V2Request(HttpMethod.Get, Root + "/leader"), cancellationToken).ConfigureAwait(false);
        return answer.Expect(HttpStatusCode.OK).Read(V2Json.Default.V2Member);
    }

    public async Task<V2Member> AddAsync(string peerUrl, CancellationToken cancellationToken = default)
    {
        V2Request request = new V2Request(HttpMethod.Post, Root).WithJson(new PeerUrlList([peerUrl]), V2Json.Readable.PeerUrlList);
        return (await _connection.SendAsync(request, cancellationToken).ConfigureAwait(false))
            .Expect(HttpStatusCode.Created).Read(V2Json.Default.V2Member);
    }

    public async Task RemoveAsync(string id, CancellationToken cancellationToken = default) =>
        // "Gone": another request has removed the member already.
        (await _connection.SendAsync(new V2Request(HttpMethod.Delete, V2Request.PathOf(Root, id)), cancellationToken).ConfigureAwait(false))
            .Expect(HttpStatusCode.NoContent, HttpStatusCode.Gone);

    public async Task UpdateAsync(string id, IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default)
    {
        V2Request request = new V2Request(HttpMethod.Put, V2Request.PathOf(Root, id)).WithJson(new PeerUrlList(peerUrls), V2Json.Readable.PeerUrlList);
        (await _connection.SendAsync(request, cancellationToken).ConfigureAwait(false)).Expect(HttpStatusCode.NoContent);
    }
}

/// <summary>A member of the cluster.</summary>
internal sealed record V2Member
{
    /// <summary>Lower-case hex.</summary>
    [JsonPropertyName("id")]
    public string Id { get => field ?? ""; init; }

    /// <summary>Empty until it has started.</summary>
    [JsonPropertyName("name")]
    public string Name { get => field ?? ""; init; }

    [JsonPropertyName("peerURLs")]
    public IReadOnlyList<string> PeerUrls { get => field ?? []; init; }

    /// <summary>Empty until it has started.</summary>
    [JsonPropertyName("clientURLs")]
    public IReadOnlyList<string> ClientUrls { get => field ?? []; init; }
}
