using System.Globalization;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;

namespace Etcd.Pki.Cluster;

/// <summary>The commands that an operator runs after <c>pki up</c>.</summary>
internal static class SetupAdvice
{
    public static IReadOnlyList<string> Commands(ClusterPlan plan)
    {
        var layout = new ClusterLayout(plan.Directory);
        string port = plan.ClientPort.ToString(CultureInfo.InvariantCulture);
        string endpoints = string.Join(',', plan.Members.Select(member => $"https://{member.UrlHost}:{port}"));
        PairPath client = layout.ClientOf(plan.ClientName);
        return
        [
            .. plan.Members.SelectMany(member => Start(plan, member, layout.MemberFolder(member.Name))),
            ShellLine.Of($"etcdctl --endpoints {endpoints} --cacert {ClusterLayout.TrustFileOf(client)} "
                + $"--cert {client.Certificate} --key {client.Key} endpoint health"),
        ];
    }

    public static IEnumerable<string> Warnings(ClusterPlan plan)
    {
        var layout = new ClusterLayout(plan.Directory);
        if (layout.SharesAuthority)
        {
            yield return ShellLine.Of($"members and clients share one CA, "
                + $"so every client certificate and every removed member passes at the peer port. "
                + $"Give the peers their own CA, in three stages without an outage:\n"
                + $"  etcdctl pki rotate --out {plan.Directory} --peers --stage 1");
        }
        string[] switches = [.. plan.Members.Select(member => SwitchUnit(plan, member, layout.MemberFolder(member.Name))).OfType<string>()];
        if (switches.Length > 0)
        {
            yield return "the etcd.service in the members' folders runs etcd as root and hides the packaged unit. "
                + "After copying the folders, switch one member after the other; each command waits until its member serves:\n  "
                + string.Join("\n  ", switches);
        }
    }

    /// <returns>Null, or why the members that the plan leaves out still have their rights.</returns>
    public static string? FindUnrevoked(ClusterPlan plan)
    {
        IEnumerable<string> named = plan.Members.Select(static member => member.Name);
        string[] absent = [.. new ClusterLayout(plan.Directory).FindMembers().Except(named, StringComparer.Ordinal)];
        return absent.Length == 0 ? null : $"--members leaves out most of the cluster ({string.Join(", ", absent)}), so nobody was revoked. "
            + "To revoke several members, leave out one more in each run";
    }

    private static string[] Start(ClusterPlan plan, ClusterMember member, string folder)
    {
        if (plan.InstallDirectory is not { } target)
            return [ShellLine.Of($"etcd --config-file {$"{folder}/etcd.yaml"}")];
        string data = MemberFiles.DataDirectoryOf(plan, folder);
        return
        [
            Ssh(member, ShellLine.Of($"getent passwd etcd >/dev/null || useradd --system --user-group etcd; mkdir -p {target:path} "
                + $"&& install -d -m 700 -o etcd -g etcd {data:path}")),
            ShellLine.Of($"scp -pr {folder + "/.":path} {$"root@{member.UrlHost}:{target}/"}"),
            Ssh(member, ShellLine.Of($"chown -R etcd:etcd {$"{target}/ssl":path} && {Script(target):ready} "
                + $"&& {SystemdService.Command("enable --now --no-block"):ready}")),
        ];
    }

    private static string? SwitchUnit(ClusterPlan plan, ClusterMember member, string folder)
    {
        // Stored by sharp.2: a unit in the folder of each member.
        string unit = Path.Combine(folder, MemberFiles.OwnUnitName);
        return plan.InstallDirectory is { } target && File.Exists(unit)
            ? ShellLine.Of($"{Ssh(member, Script(target) + " --switch-unit"):ready} && rm {unit:path}")
            : null;
    }

    private static string Script(string target) => ShellLine.Of($"sh {$"{target}/{MachineScript.FileName}":path}");

    private static string Ssh(ClusterMember member, string command) => ShellLine.Of($"ssh {$"root@{member.Address}"} {command}");
}
