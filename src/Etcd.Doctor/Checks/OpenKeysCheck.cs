using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>Members that leave the keys of the v2 API open although authentication is on, as Go's etcd 3.4 does.</summary>
internal static class OpenKeysCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures _) => facts.Answering
        .Where(static member => member.Metrics.Sum("etcd_server_v2_keys_open") > 0)
        .Select(static member => new Finding(
            "access", Severity.Warning,
            $"member {member.Title} lets anybody read and write v2 keys although authentication is on; remove --enable-v2 from its settings and restart it")
        {
            Member = member.Title,
            Machine = member.Machine,
            Cure = "systemctl cat etcd | grep -i enable.v2; grep -ris enable.v2 /etc/etcd /etc/default/etcd",
        });
}
