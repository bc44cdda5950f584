using Etcd.TestKit;

namespace Packaging;

/// <summary>packaging/try-reboots.sh, on machines with a real systemd, swtpm and Vault.</summary>
[Trait("Kind", "Trial")]
[Collection(nameof(AnsibleTests))] // Both make and copy the same machine.
public sealed class RebootTests
{
    [Theory(Explicit = true)]
    [InlineData("tpm")]
    [InlineData("vault")]
    [InlineData("rebind")]
    public void Members_ThatReportNoProblem_ServeAfterEveryReboot(string trial)
    {
        RealTool.RequireRoot();
        RealTool.Require("systemd-nspawn", "systemd-container");
        RealTool.Require("debootstrap", "debootstrap");
        RealTool.Require("swtpm", "swtpm");
        RealTool.Require("tpm2", "tpm2-tools");
        RealTool.RequireFromConda("minio", "minio-server", "./dev setup --long");
        RealTool.RequireFromConda("vault", "vault", "./dev setup --long");
        using var folder = new TempDirectory();
        Packages.Build([Path.Combine(Packages.Sources, "..", "out", "bin"), folder.Path, "deb"]);

        ToolResult result = RealTool.Run(
            Path.Combine(Packages.Sources, "try-reboots.sh"), [folder.Path, trial], limit: TimeSpan.FromMinutes(30));

        Assert.Contains("none lost", result.Succeeded().Output, StringComparison.Ordinal);
    }
}
