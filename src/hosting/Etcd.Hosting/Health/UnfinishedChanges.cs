using Etcd.Encryption.Sources;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Hosting.Configuration;
using Etcd.Server;

namespace Etcd.Hosting.Health;

/// <summary>The last steps of a managed member's move or recovery. It serves without them, so they are easy to forget.</summary>
internal static class UnfinishedChanges
{
    public static void Declare(ServerOptions options, IMember member)
    {
        bool hasRecoveryKey = KeySources.OfProcess.WithoutRecoveryKeys(options.EncryptionKey) != options.EncryptionKey;
        member.Health.Add("settings-address", HealthRisk.Service, () => FindStaleAddress(options.Member.PeerUrls, member));
        member.Health.Add("encryption-recovery-key", HealthRisk.Security, () => !hasRecoveryKey ? [] :
        [
            new HealthProblem(Severity.Warning, "runs with the private recovery key")
            {
                Fix = "when the status says done, remove it from --encryption-key, restart the member, and take the file offline. "
                    + "Keep it: the backups of a lost key need it until --archive-retention has passed",
                Etcdctl = ["encryption", "status"],
            },
        ]);
    }

    private static IEnumerable<HealthProblem> FindStaleAddress(IReadOnlyList<string> own, IMember member)
    {
        if (member.Cluster.Current.Find(member.MemberId) is { } listed && !listed.PeerUrls.Intersect(own).Any())
        {
            yield return new HealthProblem(Severity.Warning, "is listed under another peer URL than its settings have")
            {
                Cause = $"the other members call {string.Join(',', listed.PeerUrls)}",
                Fix = ShellLine.Of($"if it has moved: etcdctl member update {listed.Id:x} --peer-urls={string.Join(',', own)}"),
                Etcdctl = ["member", "list"],
            };
        }
    }
}
