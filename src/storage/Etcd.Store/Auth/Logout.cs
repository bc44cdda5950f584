using Etcd.Protocol.Rpc;

namespace Etcd.Store.Auth;

/// <summary>The entry that ends a session (docs/formats/api.md#log-out). It is a login without a name, which every release of etcd rejects
/// without a change. It has only a digest of the session's token, because Go's etcd logs rejected entries.</summary>
public static class Logout
{
    private const string Mark = "logout-1:";

    public static InternalAuthenticateRequest Of(string digest) => new() { SimpleToken = Mark + digest };

    /// <returns>Null if the request is not a log-out.</returns>
    public static string? DigestIn(InternalAuthenticateRequest request) =>
        request.Name.Length == 0 && request.SimpleToken.StartsWith(Mark, StringComparison.Ordinal)
            ? request.SimpleToken[Mark.Length..]
            : null;
}
