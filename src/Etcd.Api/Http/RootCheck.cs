using Etcd.Http;
using Etcd.Server;
using Etcd.Store.Auth;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>Whether a plain HTTP request comes from a v3 user with the role root.</summary>
/// <remarks>Basic credentials decide if there are any; else, with <c>--client-cert-auth</c>, the common name of the certificate.</remarks>
internal sealed class RootCheck(IMember member)
{
    private readonly VerifiedPasswords _passwords = new(member);

    /// <summary>False while authentication is off: nobody is a user then.</summary>
    public async ValueTask<bool> IsRootAsync(HttpContext context)
    {
        AuthView view = member.Auth.Current;
        if (context.Request.Headers.Authorization.ToString().Length == 0)
            return IsRoot(view, CertificateUser(context));
        return BasicCredentials.Of(context.Request) is (string name, string password)
            && IsRoot(view, name)
            && view.PasswordHashOf(name) is { IsEmpty: false } hash
            && await _passwords.IsRightAsync(hash.ToStringUtf8(), password, context.RequestAborted);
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
