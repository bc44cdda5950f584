using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Security;
using Etcd.Settings;

namespace Etcd.Hosting.Restarting;

/// <summary>Judges what a service of systemd needs beyond <see cref="NextStart"/> to come back after a reboot. <c>etcd check</c> and the
/// running member both ask it. It reads only files that the member's user can see.</summary>
/// <param name="paths">All that the member's settings name, as <see cref="PathsOf"/> lists them.</param>
/// <param name="isRunning">Whether systemd runs the member at present.</param>
/// <param name="isMember">Whether this process is that member.</param>
internal sealed class NextBoot(UnitFiles unit, IEnumerable<string> paths, bool isRunning, bool isMember = false)
{
    /// <summary>The need whose lack does not hinder a restart.</summary>
    public const string Reboot = "reboot";

    /// <summary>The kernel and systemd fill these folders in memory at each boot. The last has only limits of resources.</summary>
    private static readonly string[] s_madeAtBoot =
        ["/run/credentials/", "/run/systemd/generator/", "/run/systemd/resolve/", "/run/dbus/", "/run/systemd/system.control/"];

    /// <summary>The files and folders without which a start fails or begins an empty store. Some may be relative.</summary>
    /// <remarks>A start waits for Vault's token file, which Vault Agent writes after each boot.</remarks>
    public static IEnumerable<string> PathsOf(ServerOptions options, Func<string, string?> variable)
    {
        IEnumerable<string?> all =
        [
            options.ConfigFile, options.Member.DataDirectory, options.Member.WalDirectory, options.CaDir, options.KeyPasswordFile,
            options.LimitsFile,
            .. options.LogOutputs.Where(LogSetup.IsFile).Where(static file => !FileStatus.IsStreamAt(file)).Select(Path.GetDirectoryName),
            options.AuditPolicyFile, options.Member.Audit.SigningKeyFile, .. MemberFiles.TokenKeys(options),
            .. MemberFiles.KeySourceFiles(options)
                .Where(path => !options.EncryptionKey.Contains($"token-file={path}", StringComparison.Ordinal)),
            .. MemberFiles.PathsIn(options.EncryptionRecoveryKey, "file:"), .. OutsideService.Vault.Paths.Select(variable),
            .. ((TransportSecurity[])[options.ClientTls, options.PeerTls]).SelectMany(static tls =>
                (string[])[tls.Settings.CertFile, tls.Settings.KeyFile, tls.Settings.ClientCertFile, tls.Settings.ClientKeyFile,
                    tls.Settings.TrustedCaFile, tls.Settings.CrlFile]),
        ];
        return all.OfType<string>().Where(static path => path.Length > 0 && SystemdCredential.NameIn(path) is null);
    }

    public List<StartFinding> Judge() =>
        StartFinding.Collect(("unit", CheckUnit), ("credentials", CheckCredentials), (Reboot, CheckEnabled), (Reboot, CheckLastingFiles));

    /// <summary>False for a file in a folder that this user may not enter.</summary>
    private static bool IsMissing(string path) => !Path.Exists(path) && AccessProblem.FindForReading(path) is null;

    /// <summary>A machine without a disk has all its files in memory, and fills them again at each boot.</summary>
    private static bool IsLostAtReboot(string path) => path.StartsWith("/tmp/", StringComparison.Ordinal)
        || (path is not ("/" or "/run" or "/tmp" or "/dev" or "/dev/shm") && MemoryFiles.Has(path)
            && !FileStatus.IsStreamAt(path) && !MemoryFiles.Has("/etc"));

    private IEnumerable<HealthProblem> CheckUnit()
    {
        // The member's sandbox may hide what systemd needs, so the member only notices when such a path goes (UnitStamps).
        IEnumerable<string> ofSystemd = UnitFiles.HasSystemd && !isMember ? ServiceUnit.FindNeededPaths(unit) : [];
        foreach (string path in ServiceUnit.FindEnvironmentFiles(unit).Concat(ofSystemd).Where(IsMissing))
        {
            yield return new(Severity.Error, "could not start again: a file that its unit names is missing")
            {
                Cause = $"{path}, which {unit.Name} names, is missing",
                Fix = $"put it back, or correct the unit: {SystemdService.Command("edit", unit.Name)}",
            };
        }
        string[] families = [.. unit.Values("RestrictAddressFamilies").SelectMany(ServiceUnit.Words)];
        if (unit.Values("Type").LastOrDefault() == "notify" && families is [[not '~', ..], ..] && !families.Contains("AF_UNIX"))
        {
            yield return new(Severity.Error, "could not start again: it could not tell systemd that it is ready")
            {
                Cause = $"{unit.Name} has Type=notify, and its RestrictAddressFamilies= lacks AF_UNIX",
                Fix = $"add RestrictAddressFamilies=AF_UNIX with `{SystemdService.Command("edit", unit.Name)}`",
            };
        }
        if (isMember && unit.IsMasked)
        {
            yield return new(Severity.Error, "could not start again: its service is masked")
            {
                Fix = $"run: {SystemdService.Command("unmask", unit.Name)}",
            };
        }
    }

    private IEnumerable<HealthProblem> CheckEnabled()
    {
        if (isRunning && UnitFiles.HasSystemd && unit.Values("WantedBy", "[Install]").Any() && !unit.IsEnabled)
        {
            yield return new(Severity.Unknown, "would not start after a reboot: its service is not enabled")
            {
                Cause = $"{unit.Name} is not enabled, so a reboot does not start it",
                Fix = $"run `{SystemdService.Command("enable", unit.Name)}`. "
                    + "If something else starts it, add an empty WantedBy= to [Install] in its unit",
            };
        }
    }

    private IEnumerable<HealthProblem> CheckCredentials()
    {
        if (ListHiddenCredentialFiles() is [_, ..] hidden)
        {
            yield return new(Severity.Warning, "cannot see how its credentials are bound, so it may not start after a reboot")
            {
                Cause = $"the member's user may not read {string.Join(", ", hidden)}, and so cannot tell how its credentials are bound",
                Fix = ShellLine.Of($"if that has no plain secret, run: chmod o+rX {hidden:path}"),
            };
        }
        foreach (UnitCredential credential in unit.Credentials)
        {
            if (isRunning && File.Exists(Path.Join(unit.CredentialFolder, credential.Name)) && IsMissing(credential.Path)
                && !credential.Path.StartsWith("/etc/credstore", StringComparison.Ordinal))
            {
                yield return new(Severity.Error, "could not start again: a credential of its unit is missing")
                {
                    Cause = $"{credential.Path}, a credential of its unit, is missing",
                    Fix = credential.IsEncrypted && unit.Name == ServerLaunch.UsualUnit
                        ? "do not stop the member, whose copy is used for this; run as root: etcd secret rebind"
                        : "put it back",
                };
            }
            else if (credential.FindBootRegisters() is [_, ..] registers)
            {
                // Stored by sharp.6: credentials that are bound to Secure Boot.
                yield return new(Severity.Warning, "would not start after an update of Secure Boot: a credential is bound to it")
                {
                    Cause = $"{credential.Path} is bound to PCR {string.Join(" and ", registers)} of the TPM, so an update of "
                        + "Secure Boot or of the firmware locks it",
                    Fix = unit.Name == ServerLaunch.UsualUnit
                        ? "run as root: etcd secret rebind"
                        : "encrypt its secret again, without those registers",
                };
            }
        }
    }

    /// <summary>The drop-ins that may load credentials of which the readable ones say nothing.</summary>
    private IReadOnlyList<string> ListHiddenCredentialFiles() => unit.Hidden.Count > 0 && Directory.Exists(unit.CredentialFolder)
        && Directory.GetFiles(unit.CredentialFolder).Length > unit.Credentials.Count() ? unit.Hidden : [];

    /// <summary>Another unit may write such a file at each boot. The operator says so with a line that systemd ignores. An
    /// assertion counts too, but would keep the member down if the file came late.</summary>
    private IEnumerable<HealthProblem> CheckLastingFiles()
    {
        IEnumerable<string> declared = unit.Values("X-MadeAtBoot", "[Unit]").Concat(unit.Values("AssertPathExists", "[Unit]"));
        IEnumerable<string> needed =
        [
            .. paths, .. unit.Credentials.Select(static each => each.Path), .. ServiceUnit.FindEnvironmentFiles(unit),
            .. ServiceUnit.FindNeededPaths(unit),
            .. unit.Paths.Where(static path => !path.Contains("/service.d/", StringComparison.Ordinal)),
        ];
        string[] lost =
        [
            .. needed.Distinct().Where(path => IsLostAtReboot(path) && !ServiceUnit.IsCreated(unit, path))
                .Where(static path => !s_madeAtBoot.Any(folder => $"{path}/".StartsWith(folder, StringComparison.Ordinal)))
                .Where(path => !declared.Any(known => $"{path}/".StartsWith($"{known.TrimEnd('/')}/", StringComparison.Ordinal))),
        ];
        if (lost.Length == 0 || unit.Values("ExecStartPre").Any(command => lost.All(path => IsNamedBy(command, path))))
            yield break;
        bool removesAtStop = unit.IsOn("RemoveIPC") && lost.Any(static path => path.StartsWith("/dev/shm/", StringComparison.Ordinal));
        yield return new(
            isRunning ? Severity.Unknown : Severity.Warning, "may not start after a reboot: it needs a file that a reboot deletes")
        {
            Cause = $"a reboot deletes {string.Join(", ", lost)}{(removesAtStop ? ", and RemoveIPC= does so at each stop" : "")}",
            Fix = "bind a secret with `etcd secret set`, and move other files to a disk. If another unit writes them at each boot, add "
                + $"X-MadeAtBoot={lost[0]} to [Unit] with `{SystemdService.Command("edit", unit.Name)}`",
        };

        static bool IsNamedBy(string command, string path) => command.Contains(path, StringComparison.Ordinal);
    }
}
