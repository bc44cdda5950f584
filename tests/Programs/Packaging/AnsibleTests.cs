using Etcd.TestKit;

namespace Packaging;

[Trait("Kind", "Trial")]
[Collection(nameof(AnsibleTests))]
public sealed class AnsibleTests
{
    [Fact(Explicit = true)]
    public void Playbook_KilledAfterEveryChange_BuildsRepeatsUpgradesAndReplaces()
    {
        RealTool.RequireRoot();
        RealTool.Require("ansible-playbook", "ansible-core");
        RealTool.Require("systemd-nspawn", "systemd-container");
        RealTool.Require("debootstrap", "debootstrap");
        using var folder = new TempDirectory();
        Packages.Build([Path.Combine(Packages.Sources, "..", "out", "bin"), folder.Path, "deb"]);

        ToolResult trial = RealTool.Run(
            Path.Combine(Packages.Sources, "try-ansible.sh"),
            [folder.Path],
            environment: new Dictionary<string, string> { ["INTERRUPT"] = "1" },
            limit: TimeSpan.FromMinutes(45));

        Assert.Contains("none lost", trial.Succeeded().Output, StringComparison.Ordinal);
    }
}
