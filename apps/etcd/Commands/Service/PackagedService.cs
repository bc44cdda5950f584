using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Setup;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Restarting;
using Etcd.Pki.Cluster;
using Etcd.Settings;

namespace Etcd.App.Commands.Service;

/// <summary>Makes packaging/etcd.service run the member of a <see cref="MemberFolder"/>.</summary>
internal static class PackagedService
{
    public const string Folder = "/etc/etcd", LogFolder = "/var/log/etcd", DropIn = $"{DropIns}/managed.conf";

    public const string DropIns = "/etc/systemd/system/etcd.service.d";

    private const string Defaults = "/etc/default/etcd";
    private const string WithoutService = "to keep everything in a folder instead, add --dir DIR";

    private static readonly string[] s_unitFolders = ["/lib", "/usr/lib", "/usr/local/lib", "/etc"];

    /// <summary>With these the service ignores /etc/etcd/etcd.conf, or has its data or certificates elsewhere.</summary>
    private static readonly string[] s_conflicting =
        ["DAEMON_ARGS", "ETCD_CONFIG_FILE", "ETCD_DATA_DIR", "ETCD_WAL_DIR", "ETCD_MANAGED_DIR"];

    /// <summary>Why this system cannot have the service; null if it can.</summary>
    public static string? WhyImpossible => Os.IsLinux ? null : "the etcd service exists only on Linux";

    /// <exception cref="JoinException">This user cannot set the service up, or it has been set up in another way.</exception>
    public static void Check(MemberFolder folder)
    {
        if (WhyImpossible is { } reason)
            throw new JoinException(reason, WithoutService);
        if (!s_unitFolders.Any(static prefix => File.Exists($"{prefix}/systemd/system/etcd.service")))
            throw new JoinException("etcd.service is not installed", $"install the .deb, the RPM or the tarball; {WithoutService}");
        if (!Environment.IsPrivilegedProcess)
            throw new JoinException("only root can set up the etcd service", $"run the command with sudo; {WithoutService}");
        Dictionary<string, string> variables = [];
        if (File.Exists(Defaults))
            EnvironmentFile.Read(Defaults, variables, skipsOtherLines: true);
        foreach (string name in s_conflicting)
        {
            if (variables.GetValueOrDefault(name) is { Length: > 0 } value
                && !(name == "ETCD_DATA_DIR" && value.TrimEnd('/') == folder.DataDirectory))
            {
                throw new JoinException(
                    $"{Defaults} sets {name}, so this machine may be running another member",
                    name == "ETCD_DATA_DIR" ? ShellLine.Of($"to keep the data there, add --data-dir {value}")
                        : name == "ETCD_WAL_DIR" ? $"if it is not, move that line to {folder.EnvironmentFile}"
                        : ShellLine.Of($"if it is not: sed -i {$"s/^ *{name} *=/#&/"} {Defaults}"));
            }
        }
        // A flag wins over the variables of etcd.conf.
        if (ServerLaunch.TryFromUsualUnit() is { } unit && folder.OwnSettings().Keys.Append(MemberSettings.ConfigFile)
            .Intersect(unit.Arguments.Select(static word => word.TrimStart('-').Split('=')[0])).FirstOrDefault() is { } flag)
        {
            throw new JoinException(
                $"{unit.Origin} or a drop-in starts etcd with --{flag}, which would override the new settings",
                $"if that member is gone, go back to the packaged unit: {SystemdService.Command("revert")}");
        }
        RejectSkippedSettings(folder);
    }

    /// <returns>Null if the service reads the member's settings, or that is unknown.</returns>
    public static JoinException? FindUnreadSettings(MemberFolder folder)
    {
        if (ServerLaunch.TryFromUsualUnit() is not { Unit: { } unit } launch)
            return null;
        string file = folder.EnvironmentFile;
        if (!unit.EnvironmentFiles.Contains(file))
            return new($"{launch.Origin} does not read that file", $"add EnvironmentFile={file} with `{SystemdService.Command("edit")}`");
        return LostSettingsCheck.FindConfigFile(launch) is { } other && other != folder.ConfigFile
            ? new($"the service reads {other} instead of that file",
                $"remove ETCD_CONFIG_FILE from its settings; see: {SystemdService.Command("cat")}")
            : null;
    }

    /// <summary>Before the first file is written, because the operator's lines decide what is written.</summary>
    private static void RejectSkippedSettings(MemberFolder folder)
    {
        if (File.Exists(folder.RecordFile) || ServerLaunch.TryFromUsualUnit() is not { } launch)
            return;
        // The command saves its own file as plain UTF-8.
        IEnumerable<SkippedLine> lost = LostSettingsCheck.FindSkipped(launch)
            .Where(line => LostSettingsCheck.IsSetting(line) && !(line.IsOfEncoding && line.Path == folder.EnvironmentFile));
        if (LostSettingsCheck.Explain(lost).FirstOrDefault() is { } problem)
            throw new JoinException(problem.Message, problem.Fix);
    }

    /// <summary>Sets aside the store of the package's first start if nothing was ever written to it.</summary>
    /// <returns>What it has done, for the operator.</returns>
    /// <exception cref="JoinException">The data directory holds another cluster's data.</exception>
    public static string SetUnusedStoreAside(MemberFolder folder) =>
        Run(MachineScript.Text(Folder, folder.DataDirectory, folder.PeerUrl, admitsUser: false));

    /// <summary>Stops the service, which must not read half of the files.</summary>
    /// <exception cref="JoinException">A command has failed.</exception>
    public static void Stop() => Run(SystemdService.Command("stop"));

    /// <exception cref="JoinException">systemd has not read the changed unit.</exception>
    public static void Reload() => Run(SystemdService.Reload);

    /// <summary>Lets the service, whose /etc is read-only, renew its certificates and write its audit log.</summary>
    /// <exception cref="JoinException">A command has failed.</exception>
    public static void Install(MemberFolder folder)
    {
        // In the form that check-data looks for.
        string paths = string.Concat(
            folder.ManagedFolders.Select(static path => $"ReadWritePaths={SettingsValue.ForUnit("-" + path)}\n"));
        string text = $"[Service]\n{paths}LogsDirectory=etcd\nLogsDirectoryMode=0700\n";
        PublicFile.Write(DropIn, text);
        string data = Path.Combine(folder.DataDirectory, "member");
        string[] log = folder.WalDirectory.Length > 0 ? [folder.WalDirectory] : [];
        ServiceUnit? unit = ServerLaunch.TryFromUsualUnit()?.Unit;
        // Even root needs to own them, because the packaged unit drops its capabilities.
        (string user, string group) = unit?.User is { } name and not "etcd"
            && FileOwner.Find(name.Length > 0 ? name : "root") is { } owner ? ($"{owner.UserId}", $"{owner.GroupId}") : ("etcd", "etcd");
        group = unit is { Group.Length: > 0 } ? unit.Group : group;
        // The member searches it for secrets that are commented out, to tell doctor.
        (string settings, string shared) = (folder.EnvironmentFile, folder.SharedFolder);
        string shareSettings = folder.SealsKeys ? ShellLine.Of($"chgrp {group} {settings:path}; chmod g=r {settings:path}") : "";
        Run(ShellLine.Of($"""
            set -e
            getent passwd etcd >/dev/null || useradd --system --user-group etcd
            install -d -m 700 -o {user} -g {group} {folder.DataDirectory:path} {log:path} {LogFolder}
            chown -hR {user}:{group} {folder.ManagedFolders.Append(data).Where(Path.Exists):path}
            [ ! -d {shared} ] || find {shared:path} ! -perm -o+r -print0 | xargs -0r chown -h {user}
            {shareSettings:ready}
            {SystemdService.Reload:ready}
            """));
        // If that fails, the check names the folder.
        if (FileOwner.Of(folder.SslFolder) is { } service)
            SettingsFolder.TryAdmit(Folder, service);
    }

    private static string Run(string script)
    {
        // The script must not reach the cluster that the operator's shell is set up for, nor depend on its working directory.
        ProcessStartInfo start = Programs.Prepare("/bin/sh", "-c", $"exec 2>&1\n{script}");
        start.WorkingDirectory = "/";
        start.Environment.Clear();
        IEnumerable<string> folders = [.. Programs.Folders, "/usr/sbin", "/usr/bin", "/sbin", "/bin"];
        // The folder of our own tools comes last, because it may be one like /tmp.
        string[] own = Path.GetDirectoryName(Programs.OfThisPackage("etcdctl")) is [_, ..] folder ? [folder] : [];
        start.Environment["PATH"] = string.Join(':', folders.Concat(own));
        try
        {
            ProgramResult shell = Programs.Run(start);
            return shell.ExitCode == 0
                ? Encoding.UTF8.GetString(shell.Output)
                : throw Failed(shell.Text.Replace("prepare.sh: ", "", StringComparison.Ordinal));
        }
        catch (Win32Exception failure)
        {
            throw Failed(failure.Message);
        }
    }

    private static JoinException Failed(string reason) =>
        new($"cannot prepare the etcd service: {reason}", $"correct that and repeat the command; {WithoutService}");
}
