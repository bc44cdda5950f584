using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Metadata = Etcd.Grpc.Metadata;

namespace Etcd.Client.Connections;

/// <summary>The auth token that every call carries. It is fetched with user name and password, and again when the server no longer accepts
/// it.</summary>
internal sealed class TokenSource
{
    private readonly EtcdCredentials? _credentials;
    // Never disposed: that would leave its waiters waiting. It has no handle to release.
    private readonly SemaphoreSlim _fetching = new(1, 1);
    private volatile string? _token;
    private volatile bool _isFetched;

    public TokenSource(EtcdClientOptions options)
    {
        _token = options.AuthToken;
        _credentials = options.AuthToken is null ? options.Credentials : null;
    }

    /// <summary>Null if none is needed or none has been fetched yet.</summary>
    public string? Current => _token;

    public bool HasCredentials => _credentials is not null;

    public bool NeedsFetching => _credentials is not null && !_isFetched;

    /// <summary>For a cluster that may have been restored: <see cref="NeedsFetching"/> becomes true if the token names a log
    /// index.</summary>
    /// <remarks>Compat: Go's etcd does not reject such a token, but waits for ever until its log has that index. A JWT has two dots.
    /// </remarks>
    public void Doubt()
    {
        if (_token.AsSpan().Count('.') == 1)
            _isFetched = false;
    }

    /// <summary>Whether the call may succeed if it is sent again after <see cref="FetchAsync"/>. The server has not carried it
    /// out.</summary>
    /// <remarks>A caller that is known by its certificate has no token: the server takes the present revision of the auth store for each
    /// attempt. A token that the user supplied has a fixed revision, and so has one that a proxy passes on.</remarks>
    /// <param name="headers">The call's own.</param>
    public bool WouldHelp(in GrpcStatus refusal, Metadata? headers) => _credentials is not null
        ? IsAboutToken(refusal.Message)
        : (_token ?? headers?.Get("token") ?? headers?.Get("authorization")) is null
            && KnownErrors.Matches(refusal.Message, EtcdError.AuthOldRevision);

    public static bool IsAboutToken(string refusal) => KnownErrors.Matches(refusal, EtcdError.InvalidAuthToken)
        || KnownErrors.Matches(refusal, EtcdError.AuthOldRevision) || KnownErrors.Matches(refusal, EtcdError.UserEmpty);

    /// <summary>Fetches a token unless another caller has replaced <paramref name="stale"/> in the meantime.</summary>
    public async Task FetchAsync(string? stale, ICallInvoker invoker, CallOptions options, CancellationToken cancellationToken)
    {
        if (_credentials is null)
            return;
        await _fetching.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_isFetched && !ReferenceEquals(_token, stale))
                return;
            var request = new AuthenticateRequest { Name = _credentials.UserName, Password = _credentials.Password };
            AuthenticateResponse response =
                await invoker.UnaryAsync(AuthMethods.Authenticate, request, options, cancellationToken).ConfigureAwait(false);
            _token = response.Token;
            _isFetched = true;
        }
        catch (RpcException refused) when (KnownErrors.Matches(refused.Status.Message, EtcdError.AuthNotEnabled))
        {
            // Credentials may be configured before authentication is switched on.
            _token = null;
            _isFetched = true;
        }
        finally
        {
            _fetching.Release();
        }
    }
}
