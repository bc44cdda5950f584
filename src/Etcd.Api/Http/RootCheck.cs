using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>Whether a plain HTTP request comes from a v3 user with the role root.</summary>
/// <remarks>A password or a token decides if there is one; else, with <c>--client-cert-auth</c>, the certificate's common name.</remarks>
internal sealed class RootCheck(IMember member)
{
    private const string Bearer = "Bearer ";

    private readonly VerifiedPasswords _passwords = new(member);

    /// <summary>Whether the caller is root, or need not be. A member that has not caught up may not know that authentication is on.</summary>
    public async ValueTask<bool> MaySeeAllAsync(HttpContext context) =>
        (member.IsReady && !member.Auth.Current.Enabled) || await IsRootAsync(context);

    /// <summary>False while authentication is off: nobody is a user then.</summary>
    public async ValueTask<bool> IsRootAsync(HttpContext context)
    {
        AuthView view = member.Auth.Current;
        string header = context.Request.Headers.Authorization.ToString();
        if (!view.Enabled || header.Length == 0)
            return IsRoot(view, CertificateUser(context));
        if (BasicCredentials.Of(context.Request) is not (string name, string password))
            return await IsRootsTokenAsync(header, context.RequestAborted);
        return IsRoot(view, name)
            && view.PasswordHashOf(name) is { IsEmpty: false } hash
            && await _passwords.IsRightAsync(hash.ToStringUtf8(), password, context.RequestAborted);
    }

    private async ValueTask<bool> IsRootsTokenAsync(string header, CancellationToken cancellationToken)
    {
        string token = header.StartsWith(Bearer, StringComparison.Ordinal) ? header[Bearer.Length..] : header;
        try
        {
            // As for v3's keys, a JSON web token ends with the next change of users.
            return await member.Tokens.FindAsync(token, cancellationToken) is { } user
                && member.Auth.Current is var view && user.AuthRevision >= view.Revision && IsRoot(view, user.UserName);
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    private static bool IsRoot(AuthView view, string name) => view.Enabled && view.CheckAdmin(new Identity(name, view.Revision)) is null;

    private static string CertificateUser(HttpContext context)
    {
        // A proxy shows its own certificate for all its clients, and a browser shows its user's for any page that asks.
        IHeaderDictionary headers = context.Request.Headers;
        bool isOnBehalf = headers.ContainsKey("X-Forwarded-For") || headers.Origin.Count > 0;
        return !isOnBehalf && context.Features.Get<ClientConnection>() is { CertificateNamesUser: true } client ? client.CommonName : "";
    }
}
