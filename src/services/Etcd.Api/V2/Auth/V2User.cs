using Etcd.Foundation.GoText;

namespace Etcd.Api.V2.Auth;

/// <summary>A user of the v2 API.</summary>
/// <param name="Password">In the store: bcrypt's text. In requests: what the user types.</param>
/// <param name="Grant">Only in requests: roles to add.</param>
/// <param name="Revoke">Only in requests: roles to take away.</param>
internal sealed record V2User(string Name, string Password, IReadOnlyList<string>? Roles, IReadOnlyList<string>? Grant = null, IReadOnlyList<string>? Revoke = null)
{
    private const string RootName = "root";

    public bool IsRoot => Roles?.Contains(V2Role.RootName) == true;

    /// <summary>User root always has role root.</summary>
    public V2User WithRootRole() => Name == RootName && !IsRoot ? this with { Roles = [.. Roles ?? [], V2Role.RootName] } : this;

    /// <summary>This user after a request to grant and revoke roles; the password stays.</summary>
    /// <exception cref="V2HttpException">A role to grant is there, or one to revoke is not.</exception>
    public V2User Merge(V2User request)
    {
        var roles = new HashSet<string>(Roles ?? [], StringComparer.Ordinal);
        foreach (string role in request.Grant ?? [])
        {
            if (!roles.Add(role))
                throw new V2HttpException(409, $"auth: Granting duplicate role {role} for user {Name}");
        }
        foreach (string role in request.Revoke ?? [])
        {
            if (!roles.Remove(role))
                throw new V2HttpException(409, $"auth: Revoking ungranted role {role} for user {Name}");
        }
        return new V2User(Name, Password, [.. roles.Order(GoStringComparer.Instance)]);
    }

    /// <summary>Null and empty lists differ.</summary>
    public bool Equals(V2User? other) =>
        other is not null && Name == other.Name && Password == other.Password
        && StringLists.AreSame(Roles, other.Roles) && StringLists.AreSame(Grant, other.Grant) && StringLists.AreSame(Revoke, other.Revoke);

    public override int GetHashCode() => HashCode.Combine(Name, Password);
}
