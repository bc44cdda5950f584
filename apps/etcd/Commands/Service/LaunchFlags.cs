using Etcd.Cli;
using Etcd.Settings;

namespace Etcd.App.Commands.Service;

/// <summary>The flags that say where the settings of this machine's member are.</summary>
internal static class LaunchFlags
{
    public const string EnvFile = "env-file";

    private const string Unit = "unit", Manifest = "manifest";
    private const string KubeadmManifest = "/etc/kubernetes/manifests/etcd.yaml";

    private static readonly string[] s_sources = [MemberSettings.ConfigFile, EnvFile, Unit, Manifest];

    public static Flag[] Create() =>
    [
        Flag.Text(MemberSettings.ConfigFile, "", "the member's settings are in this YAML file"),
        Flag.Text(EnvFile, "", "they are in this file of ETCD_* variables"),
        Flag.Text(Unit, "", $"they are in this systemd unit, a name or a path (default {ServerLaunch.UsualUnit})"),
        Flag.Text(Manifest, "", $"they are in this static pod (default {KubeadmManifest}, if it exists)"),
    ];

    public static bool AreGiven(CommandRun run) => s_sources.Any(run.Flags.IsChanged);

    /// <summary>The full name of the unit that is meant.</summary>
    public static string UnitOf(CommandRun run) =>
        UnitFiles.Open(run.Flags.IsChanged(Unit) ? run.Flags.Text(Unit) : ServerLaunch.UsualUnit).Name;

    /// <exception cref="SettingsException">The settings cannot be found.</exception>
    public static ServerLaunch Find(CommandRun run)
    {
        run.RejectEmpty(s_sources);
        return s_sources.Where(run.Flags.IsChanged).Select(flag => (flag, run.Flags.Text(flag))).ToArray() switch
        {
            [] => File.Exists(KubeadmManifest) ? ServerLaunch.FromManifest(KubeadmManifest) : ServerLaunch.FromUnit(ServerLaunch.UsualUnit),
            [(MemberSettings.ConfigFile, var path)] => ServerLaunch.FromConfigFile(path, run.Terminal.Environment),
            [(EnvFile, var path)] => ServerLaunch.FromEnvironmentFile(path),
            [(Unit, var name)] => ServerLaunch.FromUnit(name),
            [(_, var path)] => ServerLaunch.FromManifest(path),
            _ => throw new UsageException("--config-file, --env-file, --unit and --manifest cannot be set at the same time, choose one"),
        };
    }
}
