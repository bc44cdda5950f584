using Etcd.Settings;
using Etcd.TestKit;

namespace Packaging;

/// <summary>packaging/check-restart, when <c>etcd check</c> warns, or cannot try the running service.</summary>
public sealed class CheckRestartTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Trial_ThatCrashes_PreventsTheRestart() => Assert.Equal(1, ExitCodeAfter("exit 134"));

    [Theory]
    [InlineData("ExecStart=/usr/bin/podman run etcd")]
    [InlineData("ExecStart=/usr/bin/etcd\nEnvironmentFile=/nonexistent/etcd.conf")]
    public void Unit_WithUnknownSettings_IsNotRestarted(string lines)
    {
        string unit = _folder.Combine("etcd.service");
        File.WriteAllText(unit, $"[Service]\n{lines}\n");

        Assert.Equal(1, ExitCodeAfter(Assert.Throws<SettingsException>(() => ServerLaunch.FromUnit(unit)).Message));
    }

    [Fact]
    public void Warning_IsShown_AndAllowsTheRestart() => Assert.Equal(
        "etcd check warns: it is bound\n", RunWithCheck("echo '  warning  it is bound'; echo Found no other problem").Succeeded().Output);

    [Fact]
    public void Problem_OfARebootAlone_IsShown_AndAllowsTheRestart() => Assert.Contains(
        "not enabled", RunWithCheck("echo not enabled; echo A restart without a reboot would work.; exit 1").Succeeded().Output,
        StringComparison.Ordinal);

    private int ExitCodeAfter(string cause) => RunWithCheck($"cat <<'END'\ncannot check the service: {cause}\nEND\nexit 1\n").ExitCode;

    private ToolResult RunWithCheck(string script)
    {
        File.CreateSymbolicLink(_folder.Combine("systemctl"), "/bin/true");
        File.WriteAllText(_folder.Combine("check"), script);
        string[] command = [$"PATH={_folder.Path}:/usr/bin:/bin", Path.Combine(Packages.Sources, "check-restart"), "sh"];
        return RealTool.Run("/usr/bin/env", command, directory: _folder.Path);
    }
}
