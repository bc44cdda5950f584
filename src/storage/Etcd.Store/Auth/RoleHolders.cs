using Etcd.Protocol.Auth;

namespace Etcd.Store.Auth;

/// <summary>Which users have each role, so that deleting a role does not read all users. Apply thread.</summary>
internal sealed class RoleHolders
{
    private readonly SortedSet<(string Role, string User)> _grants = new(Comparer<(string Role, string User)>.Create(static (x, y) =>
        string.CompareOrdinal(x.Role, y.Role) is var order and not 0 ? order : string.CompareOrdinal(x.User, y.User)));

    public RoleHolders(IEnumerable<KeyValuePair<string, User>> users) =>
        _grants.UnionWith(users.SelectMany(static user => user.Value.Roles, static (user, role) => (role, user.Key)));

    public void Add(string role, string user) => _grants.Add((role, user));

    public void Remove(string role, string user) => _grants.Remove((role, user));

    /// <remarks>The upper bound is not a grant, because no user's name is empty.</remarks>
    public string[] Of(string role) => [.. _grants.GetViewBetween((role, ""), (role + '\0', "")).Select(static grant => grant.User)];
}
