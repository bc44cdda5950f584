using System.Globalization;
using Etcd.Protocol.Rpc;

namespace Etcd.Store.Auth;

/// <summary>The entry that ends a session (docs/formats/api.md#log-out). It is a login without a name, which every release of etcd rejects
/// without a change. It names the session by the index of its login, because Go's etcd logs rejected entries.</summary>
public static class Logout
{
    private const string Mark = "logout-1:";

    public static InternalAuthenticateRequest Of(ulong loginIndex) =>
        new() { SimpleToken = Mark + loginIndex.ToString(CultureInfo.InvariantCulture) };

    /// <returns>Null if the request is not a log-out.</returns>
    public static ulong? LoginIndexOf(InternalAuthenticateRequest request) =>
        request.Name.Length == 0 && request.SimpleToken.StartsWith(Mark, StringComparison.Ordinal)
        && ulong.TryParse(request.SimpleToken.AsSpan(Mark.Length), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            ? index
            : null;
}
