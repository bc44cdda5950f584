using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Protocol.Certificates;

namespace Etcdctl.Commands.Clients;

/// <summary>How the keys of clients are shown.</summary>
internal static class KeyText
{
    /// <summary>A user or a member may have any name. One that is not a plain word is quoted, with escapes.</summary>
    public static string Name(string name) =>
        name.Length > 0 && name.All(static each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_' or '.' or '@' or ':')
            ? name
            : GoString.Quote(name);

    public static string Describe(ClientKey key) => key.IsRevoked ? "revoked" : $"issued by {IssuersOf(key)}; {UseOf(key)}";

    public static string RevokeCommand(ClientKey key) => ShellLine.Of($"etcdctl client revoke {key.Client} {key.Key}");

    public static void Write(JsonResult json, ClientKey key) => json.Member("client", key.Client).Member("key", key.Key)
        .Member("revoked", key.IsRevoked).Member("connected", key.IsConnected).Member("lastUsed", TimeOf(key.LastUsed))
        .Member("hasUnknownIssuer", key.HasUnknownIssuer && !key.IsRevoked)
        .Objects("issuers", key.Issuers, issuer =>
            json.Member("user", issuer.User).Member("key", issuer.Key).Member("time", TimeOf(issuer.Time)).Member("left", issuer.HasLeft));

    private static DateTimeOffset? TimeOf(long milliseconds) =>
        milliseconds == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);

    private static string IssuersOf(ClientKey key) => string.Join(
        " and ",
        key.Issuers.Select(static issuer => $"{(issuer.User.Length == 0 ? "the cluster" : Name(issuer.User))} at {TimeOf(issuer.Time):u}"
                + (issuer.HasLeft ? " (that access has ended)" : ""))
            .Concat(key.HasUnknownIssuer ? ["an unrecorded user"] : []));

    private static string UseOf(ClientKey key) =>
        key.IsConnected ? "connected now" : TimeOf(key.LastUsed) is { } last ? $"last used at {last:u}" : "no use recorded";
}
