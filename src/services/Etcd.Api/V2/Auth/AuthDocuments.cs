using System.Buffers;
using System.Text;
using Etcd.Foundation;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2.Auth;

/// <summary>Users, roles and the switch of the v2 authentication, in the v2 store below <c>/2</c>.</summary>
/// <remarks>Reads are of this member and may be a little old, except where a decision is written back.</remarks>
internal sealed class AuthDocuments(IMember member, TimeProvider clock)
{
    private volatile bool _hasDirectories;
    private volatile bool _wasEnabled;

    /// <remarks>Compat: asked for every request and counted as a get, as etcd does.</remarks>
    public bool IsEnabled => _wasEnabled = ValueOf(member.V2.Get(V2Path.AuthEnabled, recursive: false, now: 0)) == "true";

    /// <summary>Once it was true it is not asked, and not counted, again: for callers that then leave the request to others.</summary>
    public bool MayBeEnabled => _wasEnabled || IsEnabled;

    public V2User? FindUser(string name) => ParseUser(member.V2.Get(PathOf(V2Path.AuthUsers, name), recursive: false, now: 0));

    public V2Role? FindRole(string name) =>
        name == V2Role.RootName ? V2Role.Root : ParseRole(member.V2.Get(PathOf(V2Path.AuthRoles, name), recursive: false, now: 0));

    /// <summary>As all members have it now.</summary>
    public async ValueTask<V2User?> FindCurrentUserAsync(string name, CancellationToken cancellationToken) =>
        ParseUser(await ReadCurrentAsync(PathOf(V2Path.AuthUsers, name), cancellationToken));

    /// <inheritdoc cref="FindCurrentUserAsync"/>
    public async ValueTask<V2Role?> FindCurrentRoleAsync(string name, CancellationToken cancellationToken) =>
        name == V2Role.RootName ? V2Role.Root : ParseRole(await ReadCurrentAsync(PathOf(V2Path.AuthRoles, name), cancellationToken));

    /// <summary>Names of all users, in order.</summary>
    public IReadOnlyList<string> UserNames() => NamesIn(V2Path.AuthUsers);

    /// <summary>Names of all stored roles, in order.</summary>
    public IReadOnlyList<string> RoleNames() => NamesIn(V2Path.AuthRoles);

    /// <param name="isNew">It must not exist; else it must.</param>
    /// <returns>Why not; null if it is done.</returns>
    public ValueTask<V2Error?> SaveAsync(V2User user, bool isNew, CancellationToken cancellationToken) =>
        WriteAsync(PathOf(V2Path.AuthUsers, user.Name), Text(user, AuthJson.WriteUser), isNew, cancellationToken);

    /// <inheritdoc cref="SaveAsync(V2User, bool, CancellationToken)"/>
    public ValueTask<V2Error?> SaveAsync(V2Role role, bool isNew, CancellationToken cancellationToken) =>
        WriteAsync(PathOf(V2Path.AuthRoles, role.Name), Text(role, AuthJson.WriteRole), isNew, cancellationToken);

    public ValueTask<V2Error?> DeleteUserAsync(string name, CancellationToken cancellationToken) => DeleteAsync(PathOf(V2Path.AuthUsers, name), cancellationToken);

    public ValueTask<V2Error?> DeleteRoleAsync(string name, CancellationToken cancellationToken) => DeleteAsync(PathOf(V2Path.AuthRoles, name), cancellationToken);

    public ValueTask<V2Error?> SwitchAsync(bool on, CancellationToken cancellationToken) =>
        WriteAsync(V2Path.AuthEnabled, on ? "true" : "false", isNew: false, cancellationToken);

    private static string PathOf(string directory, string name) => $"{directory}/{name}";

    private static string? ValueOf(V2Result read) => read.Event?.Node.Value;

    private static V2User? ParseUser(V2Result read) =>
        ValueOf(read) is { } json ? AuthJson.ReadUser(Encoding.UTF8.GetBytes(json)).WithRootRole() : null;

    private static V2Role? ParseRole(V2Result read) => ValueOf(read) is { } json ? AuthJson.ReadRole(Encoding.UTF8.GetBytes(json)) : null;

    private static string Text<T>(T document, Action<IBufferWriter<byte>, T> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(output, document);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private IReadOnlyList<string> NamesIn(string directory) =>
        [.. (member.V2.Get(directory, recursive: false, clock.UnixNanoseconds()).Event?.Node.Nodes ?? []).Select(static node => V2Path.NameOf(node.Key))];

    private ValueTask<V2Result> ReadCurrentAsync(string path, CancellationToken cancellationToken) =>
        member.ProposeV2Async(new Request { Method = "QGET", Path = path }, cancellationToken);

    private async ValueTask<V2Error?> WriteAsync(string path, string value, bool isNew, CancellationToken cancellationToken)
    {
        await EnsureDirectoriesAsync(cancellationToken);
        return (await member.ProposeV2Async(new Request { Method = "PUT", Path = path, Val = value, PrevExist = !isNew }, cancellationToken)).Error;
    }

    private async ValueTask<V2Error?> DeleteAsync(string path, CancellationToken cancellationToken)
    {
        await EnsureDirectoriesAsync(cancellationToken);
        return (await member.ProposeV2Async(new Request { Method = "DELETE", Path = path, PrevExist = true }, cancellationToken)).Error;
    }

    private async ValueTask EnsureDirectoriesAsync(CancellationToken cancellationToken)
    {
        if (_hasDirectories)
            return;
        foreach (string directory in (string[])[V2Path.AuthRoot, V2Path.AuthUsers, V2Path.AuthRoles])
            await member.ProposeV2Async(new Request { Method = "PUT", Path = directory, Dir = true, PrevExist = false }, cancellationToken);
        await member.ProposeV2Async(new Request { Method = "PUT", Path = V2Path.AuthEnabled, Val = "false", PrevExist = false }, cancellationToken);
        _hasDirectories = true;
    }
}
