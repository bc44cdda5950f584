using Etcd.Server;

namespace Etcd.Enrollment.Clients;

/// <summary>A role without permissions that marks the clients which a chart declares. The members renew those clients themselves, and
/// remove them when they are no longer declared.</summary>
internal static class DeclaredMark
{
    public const string Role = "etcd:declared";

    public static bool IsOn(IMember member, string user) => member.Auth.Current.Users.GetValueOrDefault(user)?.Roles.Contains(Role) == true;
}
