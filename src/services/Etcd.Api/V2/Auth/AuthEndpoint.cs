using System.Buffers;
using System.Text.Json;
using Etcd.Foundation.GoText;
using Etcd.Http;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2.Auth;

/// <summary><c>/v2/auth</c>: users, roles and the switch (docs/formats/v2.md#users-and-roles).</summary>
/// <exception cref="V2HttpException">Refused.</exception>
internal sealed class AuthEndpoint(V2Reply reply, V2Callers callers, AuthDocuments documents, AuthAccounts accounts)
{
    private const string Items = "GET,PUT,DELETE";

    /// <param name="rest">Decoded path after <c>/v2/auth</c>.</param>
    public Task HandleAsync(HttpContext context, string rest) => rest.TrimEnd('/').Split('/') switch
    {
        ["", "enable"] when !rest.EndsWith('/') => SwitchAsync(context),
        ["", "users"] => ListAsync(context, WriteUsers),
        ["", "roles"] => ListAsync(context, WriteRoles),
        ["", "users", string name] => UserAsync(context, name),
        ["", "roles", string name] => RoleAsync(context, name),
        ["", "users" or "roles", ..] => throw new V2HttpException(StatusCodes.Status400BadRequest, "Invalid path"),
        _ => PlainReply.NotFoundAsync(context),
    };

    private async Task ListAsync(HttpContext context, Action<IBufferWriter<byte>> write)
    {
        if (await EnterAsync(context, "GET"))
            V2Reply.Write(context, StatusCodes.Status200OK, write, static (output, write) => write(output));
    }

    private async Task SwitchAsync(HttpContext context)
    {
        if (context.Request.Method == "GET")
        {
            reply.SetClusterId(context);
            V2Reply.Write(context, StatusCodes.Status200OK, documents.IsEnabled, static (output, isOn) => output.Write(isOn ? "{\"enabled\":true}\n"u8 : "{\"enabled\":false}\n"u8));
        }
        else if (await EnterAsync(context, Items))
        {
            await (context.Request.Method == "PUT" ? accounts.EnableAsync(context.RequestAborted) : accounts.DisableAsync(context.RequestAborted));
        }
    }

    private async Task UserAsync(HttpContext context, string name)
    {
        if (!await EnterAsync(context, Items))
            return;
        if (context.Request.Method == "DELETE")
        {
            await accounts.DeleteUserAsync(name, context.RequestAborted);
            return;
        }
        if (context.Request.Method == "PUT")
        {
            await PutUserAsync(context, name);
            return;
        }
        V2User user = documents.FindUser(name) ?? throw NotThere("User", name);
        V2Role[] roles = [.. (user.Roles ?? []).Select(role => documents.FindRole(role) ?? throw NotThere("Role", role))];
        V2Reply.Write(context, StatusCodes.Status200OK, (name, roles), static (output, user) =>
        {
            AuthJson.WriteUserWithRoles(output, user.name, user.roles);
            output.Write("\n"u8);
        });
    }

    private async Task PutUserAsync(HttpContext context, string name)
    {
        V2User request = await ReadAsync(context.Request, AuthJson.ReadUser);
        if (request.Name != name)
            throw BadRequest("User JSON name does not match the name in the URL");
        bool changesRoles = request.Grant is { Count: > 0 } || request.Revoke is { Count: > 0 };
        bool hasRoles = request.Roles is { Count: > 0 };
        if (changesRoles && hasRoles)
            throw BadRequest("User JSON contains both roles and grant/revoke");
        bool isNew = !changesRoles && (hasRoles || await documents.FindCurrentUserAsync(name, context.RequestAborted) is null);
        V2User saved = isNew ? await accounts.CreateUserAsync(request, context.RequestAborted) : await accounts.UpdateUserAsync(request, context.RequestAborted);
        // Compat: a user that is created with its roles does not count as created.
        Answer(context, isNew && !hasRoles, saved with { Password = "" }, AuthJson.WriteUser);
    }

    private async Task RoleAsync(HttpContext context, string name)
    {
        if (!await EnterAsync(context, Items))
            return;
        if (context.Request.Method == "DELETE")
            await accounts.DeleteRoleAsync(name, context.RequestAborted);
        else if (context.Request.Method == "PUT")
            await PutRoleAsync(context, name);
        else
            Answer(context, isNew: false, documents.FindRole(name) ?? throw NotThere("Role", name), AuthJson.WriteRole);
    }

    private async Task PutRoleAsync(HttpContext context, string name)
    {
        V2Role request = await ReadAsync(context.Request, AuthJson.ReadRole);
        if (request.Name != name)
            throw BadRequest("Role JSON name does not match the name in the URL");
        bool isNew = request is { Grant: null or { IsEmpty: true }, Revoke: null or { IsEmpty: true } };
        if (!isNew && !request.Permissions.IsEmpty)
            throw BadRequest("Role JSON contains both permissions and grant/revoke");
        if (isNew)
            await accounts.CreateRoleAsync(request, context.RequestAborted);
        Answer(context, isNew, isNew ? request : await accounts.UpdateRoleAsync(request, context.RequestAborted), AuthJson.WriteRole);
    }

    /// <summary>The first steps of every request but the one that reads the switch.</summary>
    /// <returns>False if the method is not allowed; then the request has been answered.</returns>
    private async ValueTask<bool> EnterAsync(HttpContext context, string allowedMethods)
    {
        if (!allowedMethods.Split(',').Contains(context.Request.Method))
        {
            await PlainReply.MethodNotAllowedAsync(context, allowedMethods);
            return false;
        }
        await callers.RequireRootAsync(context, V2Right.Accounts);
        if (context.Request.Method != "GET")
            await callers.ConfirmAsync(context, V2Right.Accounts);
        reply.SetClusterId(context);
        context.Response.ContentType = "application/json";
        return true;
    }

    private void WriteUsers(IBufferWriter<byte> output)
    {
        output.Write("{\"users\":"u8);
        V2User[] users = [.. documents.UserNames().Select(documents.FindUser).OfType<V2User>()];
        AuthJson.WriteAll(output, users, (output, user) =>
            AuthJson.WriteUserWithRoles(output, user.Name, [.. (user.Roles ?? []).Select(documents.FindRole).OfType<V2Role>()]));
        output.Write("}\n"u8);
    }

    private void WriteRoles(IBufferWriter<byte> output)
    {
        output.Write("{\"roles\":"u8);
        IEnumerable<string> names = documents.RoleNames().Append(V2Role.RootName).Order(GoStringComparer.Instance);
        AuthJson.WriteAll(output, [.. names.Select(documents.FindRole).OfType<V2Role>()], AuthJson.WriteRole);
        output.Write("}\n"u8);
    }

    private async ValueTask<T> ReadAsync<T>(HttpRequest request, AuthReader<T> read)
    {
        try
        {
            T document = read(await JsonBody.ReadAsync(request));
            await callers.ConfirmAsync(request.HttpContext, V2Right.Accounts);
            return document;
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException)
        {
            throw BadRequest("Invalid JSON in request body.");
        }
    }

    private static void Answer<T>(HttpContext context, bool isNew, T document, Action<IBufferWriter<byte>, T> write) =>
        V2Reply.Write(context, isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK, (document, write), static (output, answer) =>
        {
            answer.write(output, answer.document);
            output.Write("\n"u8);
        });

    private static V2HttpException BadRequest(string message) => new(StatusCodes.Status400BadRequest, message);

    private static V2HttpException NotThere(string kind, string name) => new(StatusCodes.Status404NotFound, $"auth: {kind} {name} does not exist.");

    private delegate T AuthReader<out T>(ReadOnlySpan<byte> json);
}
