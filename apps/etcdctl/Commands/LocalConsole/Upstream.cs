using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Monitoring;
using Etcdctl.Globals;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>Sends requests with the shell's credentials to one of the endpoints, and moves to another when that fails.</summary>
/// <remarks>Thread-safe. It stays with one member, whose charts and watches the page shows.</remarks>
internal sealed class Upstream(ClientSettings settings, EtcdClient client, Terminal terminal) : IDisposable
{
    /// <summary>Added for calls that a member times out by itself, with a better message.</summary>
    private static readonly TimeSpan s_callAllowance = TimeSpan.FromSeconds(30);

    private readonly MemberLink[] _links = [.. client.Endpoints.Select(endpoint => new MemberLink(endpoint, settings, terminal))];
    private readonly TimeSpan _limit = settings.CommandTimeout ?? TimeSpan.FromSeconds(5);
    private readonly TokenSource _tokens =
        new(new EtcdClientOptions { Endpoints = client.Endpoints, Credentials = settings.Credentials, AuthToken = settings.AuthToken });
    private readonly ConcurrentDictionary<string, MemberLink> _httpLinks = new(StringComparer.Ordinal);
    private volatile Visit? _current;

    /// <exception cref="RelayException">No endpoint serves the console to this user.</exception>
    public async Task<Visit> FindAsync(CancellationToken cancellationToken)
    {
        if (_current is { } known)
            return known;
        Visit? starting = null;
        var problems = new List<string>();
        // All at once, or each dead machine would add its timeout.
        foreach ((MemberLink link, Task<Visit> probe) in _links.Select(link => (link, LocateAsync(link, cancellationToken))).ToArray())
        {
            try
            {
                Visit visit = await probe;
                if (visit.IsReady)
                    return _current = visit;
                starting ??= visit;
            }
            catch (Exception problem) when (problem is HttpRequestException or JsonException or KeyNotFoundException)
            {
                problems.Add($"{link.Endpoint}: {problem.Message}; `etcdctl endpoint status` says more");
            }
            catch (RelayException rejection)
            {
                problems.Add($"{link.Endpoint}: {rejection.Message}");
            }
        }
        return starting ?? throw new RelayException(string.Join(". ", problems));
    }

    /// <exception cref="RelayException">There is no response. A change may have been made all the same, so none is repeated.</exception>
    public async Task<HttpResponseMessage> SendAsync(RelayedRequest request, CancellationToken cancellationToken)
    {
        // Each page follows the events, which begin at once. That is how a member that hangs is noticed.
        TimeSpan limit = request.Target.StartsWith("/console/events", StringComparison.Ordinal) ? _limit : _limit + s_callAllowance;
        for (bool mayRepeat = request.Method == HttpMethod.Get; ; mayRepeat = false)
        {
            MemberLink link = (await FindAsync(cancellationToken)).Link;
            try
            {
                return await SendAsUserAsync(link, request, limit, cancellationToken);
            }
            catch (HttpRequestException problem)
            {
                _current = null;
                if (!mayRepeat)
                    throw new RelayException($"{link.Endpoint}: {problem.Message}");
            }
        }
    }

    public void Dispose()
    {
        foreach (MemberLink link in _links.Concat(_httpLinks.Values))
            link.Dispose();
    }

    /// <summary>Tries the endpoint itself, and then the listener for HTTP that its member names.</summary>
    private async Task<Visit> LocateAsync(MemberLink link, CancellationToken cancellationToken)
    {
        try
        {
            return await ProbeAsync(link, cancellationToken);
        }
        catch (Exception problem) when (problem is RelayException
            or HttpRequestException { InnerException: not (OperationCanceledException or { InnerException: SocketException }) })
        {
            if (await FindHttpUrlAsync(link, cancellationToken) is not { } url)
                throw;
            return await ProbeAsync(_httpLinks.GetOrAdd(url, LinkTo), cancellationToken);
        }

        MemberLink LinkTo(string url) => new(url, settings, terminal);
    }

    /// <returns>Null if the member has no such listener, or does not say.</returns>
    private async Task<string?> FindHttpUrlAsync(MemberLink link, CancellationToken cancellationToken)
    {
        try
        {
            IList<string> urls = (await client.Maintenance.MetricsAsync(link.Endpoint, new MetricsRequest(), cancellationToken)).HttpUrls;
            return urls.Count == 0 ? null : urls.Select(link.OnSameHost).OfType<string>().FirstOrDefault() ?? throw new RelayException(
                $"it serves HTTP only at {string.Join(", ", urls)}; where that can be reached, add it to --endpoints");
        }
        catch (EtcdClientException)
        {
            return null;
        }
    }

    private async Task<Visit> ProbeAsync(MemberLink link, CancellationToken cancellationToken)
    {
        using HttpResponseMessage user = await SendAsUserAsync(link, new(HttpMethod.Get, "/console/data/user"), _limit, cancellationToken);
        if (user.StatusCode == HttpStatusCode.ServiceUnavailable)
            return new Visit(link, IsReady: false);
        if (!user.IsSuccessStatusCode || user.Content.Headers.ContentType?.MediaType != "application/json")
            throw new RelayException(Explain(user.StatusCode));
        using var json = JsonDocument.Parse(await user.Content.ReadAsByteArrayAsync(cancellationToken));
        JsonElement who = json.RootElement;
        bool mayMonitor = (who.TryGetProperty("mayMonitor", out JsonElement right) ? right : who.GetProperty("isRoot")).GetBoolean();
        return new Visit(link, IsReady: true, who.GetProperty("name").ToString(), mayMonitor);
    }

    private string Explain(HttpStatusCode status) => status switch
    {
        HttpStatusCode.NotFound => "it runs Go's etcd, or has no console at this URL (--enable-console, --listen-client-http-urls)",
        HttpStatusCode.Unauthorized when settings.AuthToken is not null => "it rejects --auth-jwt-token; name a user with --user instead",
        HttpStatusCode.Unauthorized when settings.Tls.Cert.Length > 0 =>
            "only a member with --ca-dir takes a certificate as a login here; use --user, and a certificate without a common name",
        HttpStatusCode.Unauthorized => "authentication is on; name a user with --user",
        _ => $"it responds with status {(int)status}; check --endpoints",
    };

    private async Task<HttpResponseMessage> SendAsUserAsync(
        MemberLink link, RelayedRequest request, TimeSpan limit, CancellationToken cancellationToken)
    {
        if (_tokens.NeedsFetching)
            await LogInAsync(stale: null, cancellationToken);
        string? token = _tokens.Current;
        HttpResponseMessage response = await link.SendAsync(request, token, limit, cancellationToken);
        if (!_tokens.HasCredentials || !await NeedsLoginAsync(response, cancellationToken))
            return response;
        response.Dispose();
        await LogInAsync(token, cancellationToken);
        return await link.SendAsync(request, _tokens.Current, limit, cancellationToken);
    }

    private static async Task<bool> NeedsLoginAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.StatusCode != HttpStatusCode.BadRequest)
            return response.StatusCode == HttpStatusCode.Unauthorized;
        string text = await response.Content.ReadAsStringAsync(cancellationToken);
        return text.Contains(EtcdError.AuthOldRevision.Message, StringComparison.Ordinal)
            || text.Contains(EtcdError.UserEmpty.Message, StringComparison.Ordinal);
    }

    private async Task LogInAsync(string? stale, CancellationToken cancellationToken)
    {
        try
        {
            await _tokens.FetchAsync(stale, client.Invoker, new CallOptions { Timeout = _limit }, cancellationToken);
        }
        catch (Exception failure) when (failure is RpcException or NoConnectionException)
        {
            throw new RelayException($"etcdctl cannot log in: {failure.Message}");
        }
    }
}
