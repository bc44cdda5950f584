using System.Globalization;
using System.Net;
using System.Text.Json;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dialling;

namespace Etcd.Hosting.Discovery;

/// <summary>The registry that <c>--discovery URL</c> names: a directory of v2 keys, served by a discovery service or by any etcd itself.</summary>
/// <remarks><code>
/// GET URL/_config/size                          the size
/// GET URL                                       the members, sorted here by createdIndex
/// PUT URL/MEMBER-ID?prevExist=false  value=…    enter
/// GET URL?recursive=true&amp;wait=true&amp;waitIndex=N  the next change
/// </code></remarks>
internal sealed class KeysRegistry : IRegistry
{
    private const int KeyNotFound = 100, NodeExists = 105;
    private const int LargestAnswerBytes = 4 * 1024 * 1024;
    private const string Reading = "?quorum=false&recursive=false&sorted=false";
    private const string NewToken = "get a new one from the service (/new?size=N) and give it to all members";

    private static readonly TimeSpan s_dialLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_answerLimit = TimeSpan.FromSeconds(5);
    // A connection may die without a word, and proxies cut silent ones.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(1);

    private readonly string _directory;
    private readonly HttpClient _client;

    /// <param name="url">Service and token.</param>
    /// <param name="proxy">Address of an HTTP proxy; empty: none. The environment's is not asked, as in Go.</param>
    public KeysRegistry(Uri url, string proxy)
    {
        Name = Secrets.HidePath(url);
        _directory = url.GetLeftPart(UriPartial.Path).TrimEnd('/');
        SocketsHttpHandler handler = OutgoingHttp.NewHandler();
        (handler.ConnectTimeout, handler.AllowAutoRedirect, handler.UseProxy) = (s_dialLimit, true, proxy.Length > 0);
        if (proxy.Length > 0)
        {
            handler.Proxy = new WebProxy(proxy.Contains("://", StringComparison.Ordinal) ? proxy : "http://" + proxy)
            {
                Credentials = EnvironmentProxy.ForServices, // It takes them from the proxy's URL.
            };
        }
        _client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = LargestAnswerBytes };
    }

    /// <summary>Without the token: anybody who knows it can register members.</summary>
    public string Name { get; }

    public async Task<RegistryView> ReadAsync(CancellationToken cancellationToken)
    {
        KeysAnswer size = await SendAsync(HttpMethod.Get, "/_config/size" + Reading, value: null, s_answerLimit, cancellationToken);
        if (!int.TryParse(Require(size).Value.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int members) || members == 0)
            throw new RegistryRefusal("discovery: size key is bad", $"_config/size of the token must be the number of members; {NewToken}");
        KeysAnswer directory = await SendAsync(HttpMethod.Get, Reading, value: null, s_answerLimit, cancellationToken);
        return new RegistryView(
            members,
            [.. Require(directory).Children
                .Where(static node => !node.Name.StartsWith('_'))
                .OrderBy(static node => node.CreatedIndex)
                .Select(static node => new RegistryEntry(node.Name, node.Value))],
            directory.Index);
    }

    public async Task<bool> TryEnterAsync(string memberId, string member, CancellationToken cancellationToken)
    {
        KeysAnswer answer = await SendAsync(HttpMethod.Put, $"/{memberId}?prevExist=false", member, s_answerLimit, cancellationToken);
        if (answer.ErrorCode == NodeExists)
            return false;
        _ = Require(answer);
        return true;
    }

    public async Task WaitForChangeAsync(RegistryView view, CancellationToken cancellationToken)
    {
        try
        {
            // Whatever it says, the next read tells what is.
            _ = await SendAsync(HttpMethod.Get, $"?recursive=true&wait=true&waitIndex={view.Index + 1}", value: null, s_longestWait, cancellationToken);
        }
        catch (RegistryUnreachableException timeout) when (timeout.InnerException is OperationCanceledException)
        {
            // Nothing has changed.
        }
    }

    public void Dispose() => _client.Dispose();

    private KeysNode Require(KeysAnswer answer) => answer.Node ?? throw new RegistryRefusal(
        answer.ErrorText,
        answer.ErrorCode == KeyNotFound ? $"the token of {Name} is unknown or has expired; {NewToken}" : $"--discovery must be the whole URL that the service's /new answered; {NewToken}");

    private async Task<KeysAnswer> SendAsync(HttpMethod method, string pathAndQuery, string? value, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(limit);
        try
        {
            using var request = new HttpRequestMessage(method, _directory + pathAndQuery);
            if (value is not null)
                request.Content = new FormUrlEncodedContent([new("value", value)]);
            using HttpResponseMessage response = await _client.SendAsync(request, deadline.Token);
            if (response.StatusCode >= HttpStatusCode.InternalServerError)
                throw new RegistryUnreachableException($"{method} {Name} answered {(int)response.StatusCode}");
            return KeysAnswer.Read(response, await response.Content.ReadAsByteArrayAsync(deadline.Token));
        }
        catch (JsonException)
        {
            throw new RegistryRefusal("discovery: bad discovery endpoint", $"what answers at {Name} is not a discovery service; --discovery must be the whole URL that the service's /new answered");
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            string cause = exception switch
            {
                OperationCanceledException => "no answer in time",
                HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } => exception.Message,
                // The outer text would be "see inner exception".
                _ => exception.GetBaseException().Message,
            };
            throw new RegistryUnreachableException($"{method} {Name}: {cause}", exception);
        }
    }
}
