namespace Etcd.Client.V2;

/// <summary>A client of etcd's v2 API: HTTP/1.1 and JSON.</summary>
/// <remarks>Thread-safe. Each request goes to one endpoint after the other until one answers; if none answers, the error is a
/// <see cref="V2ClusterException"/>, and every other error is another <see cref="V2Exception"/>.</remarks>
internal sealed class V2Client : IDisposable
{
    private readonly V2Connection _connection;

    /// <exception cref="ArgumentException">The list of endpoints is empty.</exception>
    public V2Client(V2ClientOptions options)
    {
        if (options.Endpoints.Count == 0)
            throw new ArgumentException("a client needs an endpoint", nameof(options));
        _connection = new V2Connection(options);
        Keys = new V2KeysClient(_connection);
        Members = new V2MembersClient(_connection);
        Auth = new V2AuthClient(_connection);
    }

    public V2KeysClient Keys { get; }

    public V2MembersClient Members { get; }

    public V2AuthClient Auth { get; }

    /// <summary>The endpoints of this client. The one that answered last comes first.</summary>
    public IReadOnlyList<Uri> Endpoints => _connection.Endpoints;

    /// <summary>Replaces the endpoints with those that the cluster's members advertise, in random order, so that clients spread over the
    /// members.</summary>
    /// <returns>False if the members advertise none. The endpoints then stay the same.</returns>
    public async Task<bool> SyncEndpointsAsync(CancellationToken cancellationToken = default)
    {
        IReadOnlyList<V2Member> members = await Members.ListAsync(cancellationToken).ConfigureAwait(false);
        Uri[] published = [.. members.SelectMany(member => member.ClientUrls).Select(url => new Uri(url)).Distinct()];
        if (published.Length == 0)
            return false;
        if (!published.ToHashSet().SetEquals(Endpoints))
        {
            Random.Shared.Shuffle(published);
            _connection.Endpoints = published;
        }
        return true;
    }

    /// <summary>The answer of one endpoint to a GET of any path, e.g. <c>/health</c>, whatever its status.</summary>
    /// <exception cref="V2EndpointException">It did not answer.</exception>
    public async Task<string> ReadAsync(Uri endpoint, string path, CancellationToken cancellationToken = default) =>
        (await _connection.AskAsync(endpoint, new V2Request(HttpMethod.Get, path), cancellationToken).ConfigureAwait(false)).Text;

    public void Dispose() => _connection.Dispose();
}
