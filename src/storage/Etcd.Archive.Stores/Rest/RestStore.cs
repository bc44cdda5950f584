using System.Net;
using Etcd.Archive.Stores.Buckets;
using Etcd.Certificates.Verifying;

namespace Etcd.Archive.Stores.Rest;

/// <summary>A bucket that is reached with plain HTTP requests and OAuth tokens, without its maker's library.</summary>
/// <remarks>The requests of subclasses begin on the thread pool, so they need no <c>ConfigureAwait</c>.</remarks>
internal abstract class RestStore : BucketStore<AccessToken>
{
    /// <summary>Azure's largest page, with 5,000 names, has a few megabytes.</summary>
    protected const int MostDocumentBytes = 32 << 20;

    private const int LargeUploadBytes = 64 << 10;

    private readonly string _caVariable;
    private readonly CredentialCache<AccessToken> _tokens;
    private HttpClient? _http, _withoutProxy;

    /// <param name="caVariable">The variable that may name a file of CAs.</param>
    protected RestStore(BucketPlace place, string caVariable)
        : base(place) => (_caVariable, _tokens) = (caVariable, new(RenewAsync, place.Clock));

    public override void Dispose() => _tokens.Close(() =>
    {
        _http?.Dispose();
        _withoutProxy?.Dispose();
    });

    /// <summary>Lists the objects at any depth below a folder, with those that versioning keeps, in the order of their keys.</summary>
    public IAsyncEnumerable<ObjectVersion> ListVersionsAsync(string folder, CancellationToken cancellationToken) =>
        ReadPagesAsync((token, marker, limit) => ListVersionsPageAsync(token, KeyOf(folder) + "/", marker, limit), cancellationToken);

    /// <summary>Writes the parameters that have a value.</summary>
    public static string Query(params (string Name, string? Value)[] parameters) => string.Join(
        '&',
        parameters.Where(static one => one.Value?.Length > 0).Select(static one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}"));

    protected override Task<AccessToken> LogInAsync() => _tokens.GetAsync();

    protected override bool IsTransient(Exception error) => error switch
    {
        ArchiveException { InnerException: { } failureOfTokenService } => IsTransient(failureOfTokenService),
        RejectionException rejection => rejection.IsServerFault || rejection.IsTokenRejected,
        _ => error is HttpRequestException or IOException,
    };

    protected override TimeSpan? RetryAfter(Exception error) => BucketErrors.Find<RejectionException>(error) is { IsServerFault: true } busy
        ? BucketHttp.ParseRetryAfter(busy.RetryAfter, Place.Clock)
        : null;

    /// <summary>Google allows one write a second to a name, and may count a creation that loses. The probe always makes two.</summary>
    protected override TimeSpan PauseAfter(Exception error) =>
        BucketErrors.Find<RejectionException>(error)?.Status is HttpStatusCode.TooManyRequests
            ? TimeSpan.FromSeconds(1)
            : base.PauseAfter(error);

    /// <exception cref="RejectionException">The status is not that of a success.</exception>
    protected async Task<Reply> SendAsync(HttpRequestMessage request, AccessToken token, int mostBytes, CancellationToken limit)
    {
        if (token.Text is not null)
        {
            TokenService.RequireTls(request.RequestUri!);
            request.Headers.Authorization = new("Bearer", token.Text);
        }
        // A server that rejects the token may close the connection during the upload. Its response would then be lost at each attempt.
        if (request.Content?.Headers.ContentLength > LargeUploadBytes)
            request.Headers.ExpectContinue = true;
        Reply reply = await Reply.ReceiveAsync(_http!, request, mostBytes, limit);
        if (reply.IsSuccess)
            return reply;
        string? code = ErrorCodeOf(reply);
        bool isTokenRejected = token.Text is not null && RejectsCredentials(reply.Status, code);
        if (isTokenRejected)
            _tokens.Forget(token);
        throw new RejectionException(reply.Status, code) { IsTokenRejected = isTokenRejected, RetryAfter = reply.RetryAfter };
    }

    /// <summary>Reads the settings, and gets a token. It has succeeded before any request is made.</summary>
    protected abstract Task<AccessToken> FetchTokenAsync(TokenService service);

    protected abstract string? ErrorCodeOf(Reply reply);

    protected virtual bool RejectsCredentials(HttpStatusCode status, string? code) => status == HttpStatusCode.Unauthorized;

    protected abstract Task<Page<ObjectVersion>> ListVersionsPageAsync(
        AccessToken token, string start, string? marker, CancellationToken limit);

    private async Task<CredentialCache<AccessToken>.Grant> RenewAsync()
    {
        if (_http is null || _withoutProxy is null)
        {
            CertificatePool? trusted = BucketHttp.ReadCas(_caVariable, CloudSettings.Variable(_caVariable));
            SocketsHttpHandler direct = BucketHttp.NewHandler(trusted);
            direct.UseProxy = false;
            (_http, _withoutProxy) = (new HttpClient(BucketHttp.NewHandler(trusted)), new HttpClient(direct));
        }
        AccessToken token = await FetchTokenAsync(new TokenService(_http, _withoutProxy, _caVariable, Place.TimeLimit / 2));
        // No request begins with a token that is due to expire before the request's time limit.
        return new(token, RenewAfter: token.Lifetime / 2, ValidFor: token.Lifetime - Place.TimeLimit);
    }
}
