using System.Net;
using System.Text.Json.Serialization;

namespace Etcd.Client.V2;

/// <summary>Users, roles and authentication of the v2 API. They are separate from those of the v3 API.</summary>
internal sealed class V2AuthClient
{
    private const string Switch = "/v2/auth/enable", Users = "/v2/auth/users", Roles = "/v2/auth/roles";

    private readonly V2Connection _connection;

    internal V2AuthClient(V2Connection connection) => _connection = connection;

    public Task EnableAsync(CancellationToken cancellationToken = default) => SendAsync(new V2Request(HttpMethod.Put, Switch), cancellationToken);

    public Task DisableAsync(CancellationToken cancellationToken = default) => SendAsync(new V2Request(HttpMethod.Delete, Switch), cancellationToken);

    public async Task<IReadOnlyList<string>> ListUsersAsync(CancellationToken cancellationToken = default) =>
        [.. ((await SendAsync(new V2Request(HttpMethod.Get, Users), cancellationToken).ConfigureAwait(false))
            .Read(V2Json.Default.UserList).Users ?? []).Select(user => user.Name)];

    public async Task<V2User> GetUserAsync(string name, CancellationToken cancellationToken = default) =>
        (await SendAsync(new V2Request(HttpMethod.Get, V2Request.PathOf(Users, name)), cancellationToken).ConfigureAwait(false))
            .Read(V2Json.Default.V2User);

    /// <summary>Creates a user, or changes the password of an existing one. The server has one request for both.</summary>
    public Task SetPasswordAsync(string name, string password, CancellationToken cancellationToken = default) =>
        ChangeAsync(new UserChange(name) { Password = password }, cancellationToken);

    public Task GrantAsync(string name, IReadOnlyList<string> roles, CancellationToken cancellationToken = default) =>
        ChangeAsync(new UserChange(name) { Grant = roles }, cancellationToken);

    public Task RevokeAsync(string name, IReadOnlyList<string> roles, CancellationToken cancellationToken = default) =>
        ChangeAsync(new UserChange(name) { Revoke = roles }, cancellationToken);

    public Task RemoveUserAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(new V2Request(HttpMethod.Delete, V2Request.PathOf(Users, name)), cancellationToken);

    public async Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken = default) =>
        [.. ((await SendAsync(new V2Request(HttpMethod.Get, Roles), cancellationToken).ConfigureAwait(false))
            .Read(V2Json.Default.RoleList).Roles ?? []).Select(role => role.Name)];

    public async Task<V2Role> GetRoleAsync(string name, CancellationToken cancellationToken = default) =>
        (await SendAsync(new V2Request(HttpMethod.Get, V2Request.PathOf(Roles, name)), cancellationToken).ConfigureAwait(false))
            .Read(V2Json.Default.V2Role);

    public Task AddRoleAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(new RoleChange(name) { Permissions = new V2Permissions(new V2KeyPermissions()) }, cancellationToken);

    public Task GrantAsync(string role, V2KeyPermissions permissions, CancellationToken cancellationToken = default) =>
        ChangeAsync(new RoleChange(role) { Grant = new V2Permissions(permissions) }, cancellationToken);

    public Task RevokeAsync(string role, V2KeyPermissions permissions, CancellationToken cancellationToken = default) =>
        ChangeAsync(new RoleChange(role) { Revoke = new V2Permissions(permissions) }, cancellationToken);

    public Task RemoveRoleAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(new V2Request(HttpMethod.Delete, V2Request.PathOf(Roles, name)), cancellationToken);

    private Task ChangeAsync(UserChange change, CancellationToken cancellationToken) =>
        SendAsync(new V2Request(HttpMethod.Put, V2Request.PathOf(Users, change.User)).WithJson(change, V2Json.Readable.UserChange), cancellationToken);

    private Task ChangeAsync(RoleChange change, CancellationToken cancellationToken) =>
        SendAsync(new V2Request(HttpMethod.Put, V2Request.PathOf(Roles, change.Role)).WithJson(change, V2Json.Readable.RoleChange), cancellationToken);

    private async Task<V2Answer> SendAsync(V2Request request, CancellationToken cancellationToken) =>
        (await _connection.SendAsync(request, cancellationToken).ConfigureAwait(false)).Expect(HttpStatusCode.OK, HttpStatusCode.Created);
}

/// <summary>A user and the roles it has.</summary>
internal sealed record V2User
{
    [JsonPropertyName("user")]
    public string Name { get => field ?? ""; init; }

    [JsonPropertyName("roles")]
    public IReadOnlyList<V2Role> Roles { get => field ?? []; init; }
}

/// <summary>A role and what it allows.</summary>
internal sealed record V2Role
{
    [JsonPropertyName("role")]
    public string Name { get => field ?? ""; init; }

    [JsonPropertyName("permissions")]
    public V2Permissions Permissions { get => field ?? new V2Permissions(new V2KeyPermissions()); init; }
}

/// <summary>Permissions by type; the v2 API has only permissions on keys.</summary>
internal sealed record V2Permissions([property: JsonPropertyName("kv")] V2KeyPermissions Keys);

/// <summary>Keys that may be read and written; a key that ends in <c>*</c> means all keys with that prefix.</summary>
internal sealed record V2KeyPermissions
{
    [JsonPropertyName("read")]
    public IReadOnlyList<string> Read { get => field ?? []; init; }

    [JsonPropertyName("write")]
    public IReadOnlyList<string> Write { get => field ?? []; init; }
}
