using Etcd.Foundation.Health;
using Etcd.Server;

namespace Etcd.Kubernetes.Running;

/// <summary>Warns of a password for root in a cluster without authentication. Only a new cluster turns authentication on by itself,
/// because that would lock out the clients of an existing one.</summary>
internal static class UnusedRootPassword
{
    /// <param name="password">Empty for none.</param>
    public static void Declare(IMember member, string password) =>
        member.Health.Add("statefulset-password", HealthRisk.Security, () => Check(member, password));

    private static IEnumerable<HealthProblem> Check(IMember member, string password)
    {
        if (password.Length == 0 || !member.IsReady || member.Auth.Current.Enabled)
            yield break;
        string addRoot = member.Auth.Current.Users.ContainsKey("root") ? "" : "etcdctl user add root && ";
        yield return new(Severity.Warning, "is given a password for root, but authentication is off")
        {
            Fix = $"when the clients have their passwords, run: {addRoot}etcdctl auth enable",
        };
    }
}
