using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console;

/// <summary>Who has a page open. The console's data is for those who may ask for a member's status: everybody, or with authentication on every user.</summary>
internal sealed class Visitors(IMember member)
{
    private const string Bearer = "Bearer ";

    /// <summary>Another object after every change of users, roles or the switch.</summary>
    public AuthView Users => member.Auth.Current;

    /// <summary>Passes a request on, or responds with 401; with 503 until the member has caught up and knows whether
    /// authentication is on.</summary>
    public async Task AdmitAsync(HttpContext context, Func<Identity, Task> answer)
    {
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        if (!member.IsReady)
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, "1");
        else if (await FindAsync(context) is { } visitor)
            await answer(visitor);
        else
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
    }

    /// <returns>Null if the visitor has to log in.</returns>
    public async ValueTask<Identity?> FindAsync(HttpContext context)
    {
        if (!member.Auth.Current.Enabled)
            return Identity.None;
        string token = context.Request.Headers.Authorization.ToString();
        if (token.StartsWith(Bearer, StringComparison.Ordinal))
            token = token[Bearer.Length..];
        try
        {
            return token.Length > 0 ? await member.Tokens.FindAsync(token, context.RequestAborted) : null;
        }
        catch (EtcdException)
        {
            return null;
        }
    }
}
