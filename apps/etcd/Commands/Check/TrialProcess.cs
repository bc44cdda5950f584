using System.Diagnostics;
using System.Text;
using Etcd.Certificates.Files;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Restarting;
using Etcd.Pki.Cluster;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Runs <see cref="InProcessCheck"/> in another process that is set up like the service, because root's shell has rights, files
/// and variables that the service lacks. It can try changes that are not saved yet. Used once.</summary>
internal sealed class TrialProcess(ServerLaunch service) : IDisposable
{
    private const string Credentials = "credentials";

    /// <summary>The exit codes with which systemd says that it could not set up that part of a unit (systemd.exec(5)).</summary>
    private static readonly Dictionary<string, string> s_setupFailures = new()
    {
        ["200"] = "working directory",
        ["216"] = "group",
        ["217"] = "user",
        ["218"] = "capabilities",
        ["226"] = "sandbox",
        ["243"] = Credentials,
    };

    private static readonly string[] s_check = [Environment.ProcessPath!, "check", "--write-out=json", "--"];

    private readonly Dictionary<string, UnitCredential> _credentials =
        (service.Unit?.Files.Credentials ?? []).ToDictionary(static each => each.Name);

    private readonly List<string> _changes = [];
    private ServerLaunch _service = service;
    private string? _folder;

    /// <summary>In memory, for root alone. Other users may pass through it.</summary>
    private string Folder => _folder ??= CreateFolder();

    /// <summary>Tries this content for an encrypted credential, which the unit need not have yet.</summary>
    public void Replace(string name, byte[] bound)
    {
        _credentials[name] = new UnitCredential(name, WritePrivate($"{name}.cred", bound), IsEncrypted: true);
        _changes.Add($"LoadCredentialEncrypted={SettingsValue.ForUnitLine($"{name}:{_credentials[name].Path}")}");
    }

    /// <summary>Tries these variables over those of the unit.</summary>
    public void Replace(IReadOnlyDictionary<string, string> variables)
    {
        string text = variables.Aggregate(
            "", static (lines, each) => SettingsText.WithVariable(lines, each.Key, each.Value, exports: false));
        _changes.Add($"EnvironmentFile={SettingsValue.ForUnitLine(WritePrivate("variables", Encoding.UTF8.GetBytes(text)))}");
        _service = _service with { Variables = variables.Concat(_service.Variables).DistinctBy(static each => each.Key).ToDictionary() };
    }

    /// <summary>Tries this text for the config file. A flag wins over the variable, and the last flag over earlier ones.</summary>
    public void ReplaceConfigFile(string text)
    {
        string path = WritePrivate("etcd.yaml", Encoding.UTF8.GetBytes(text));
        FileOwner.Find(_service.Unit!.User)?.Take(path);
        _service = _service with { Arguments = [.. _service.Arguments, $"--{MemberSettings.ConfigFile}={path}"] };
    }

    /// <exception cref="SettingsException">The process has reported nothing.</exception>
    public async Task<CheckReport> RunAsync(CancellationToken cancellationToken)
    {
        if (!Environment.IsPrivilegedProcess || !UnitFiles.HasSystemd || _service.Unit is not { } unit)
            return await RunAsUserAsync(cancellationToken);
        if (MemberProcess.FindIn(unit.Name) is { } member)
        {
            string ports = string.Join(',', member.ReadListeningPorts());
            _changes.Add($"Environment={SettingsValue.ForUnit($"{NextStart.PortsVariable}={ports}")}");
            _service = _service with { Variables = _service.Variables.Append(new(NextStart.PortsVariable, ports)).ToDictionary() };
        }
        // A dynamic user depends on the unit's name.
        if (!unit.Files.IsOn("DynamicUser") && await TryAsUnitAsync(unit, cancellationToken) is { } report)
            return report;
        return (await RunAsUserAsync(cancellationToken))
            .WithWarnings([$"systemd cannot run this check as it runs {unit.Name}, so the unit's sandbox was not tried"]);
    }

    public void Dispose()
    {
        if (_folder is not null)
            Directory.Delete(_folder, recursive: true);
    }

    private static Task<ProgramResult> SystemctlAsync(string[] arguments, CancellationToken cancellationToken) =>
        Programs.RunAsync(Programs.Prepare("systemctl", arguments), [], cancellationToken);

    /// <summary>The words before a command that give it a unit's user and groups. None if the user's own groups will do.</summary>
    private static string[] SwitchToGroupsOf(ServiceUnit? unit)
    {
        const string Script = """
            PATH=/usr/sbin:/usr/bin:/sbin:/bin; user=$1 group=${2:-$(id -g "$1")}
            groups=$(echo $group $3 $(id -G "$1" | cut -s -d ' ' -f 2-) | tr ' ' ,); shift 3
            exec chroot --skip-chdir --userspec="$user:$group" --groups="$groups" / "$@"
            """;
        return Environment.IsPrivilegedProcess && unit is { User.Length: > 0 }
            && (unit.SupplementaryGroups.Count > 0 || (unit.Group.Length > 0 && unit.Group != unit.User))
                ? ["/bin/sh", "-c", Script, "sh", unit.User, unit.Group, string.Join(' ', unit.SupplementaryGroups)]
                : [];
    }

    private static string CreateFolder()
    {
        string folder = $"/run/{UnitCredential.TrialPrefix}{Environment.ProcessId}";
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        ClusterSetup.CreateFolder(folder, isPrivate: true);
        if (Os.IsUnix)
            File.SetUnixFileMode(folder, AtomicFile.KeyMode | UnixFileMode.UserExecute | UnixFileMode.OtherExecute);
        return folder;
    }

    private string WritePrivate(string name, byte[] content)
    {
        string path = Path.Join(Folder, name);
        AtomicFile.Write(path, content, AtomicFile.KeyMode);
        return path;
    }

    /// <returns>Null if systemd cannot start this program, as when the sandbox hides it.</returns>
    private async Task<CheckReport?> TryAsUnitAsync(ServiceUnit unit, CancellationToken cancellationToken)
    {
        string name = TrialUnit.NameFor(unit.Files), path = $"/run/systemd/system/{name}", output = WritePrivate("report", []);
        // It has the lines of every drop-in, so it is as private as they are.
        bool isPublic = unit.Files.Paths.All(static each => FileStatus.Read(each)?.Permissions.HasFlag(UnixFileMode.OtherRead) == true);
        byte[] text = Encoding.UTF8.GetBytes(TrialUnit.Write(_service, s_check, _changes, output));
        AtomicFile.Write(path, text, isPublic ? AtomicFile.PublicMode : AtomicFile.KeyMode);
        ProgramResult ended;
        try
        {
            await SystemctlAsync(["start", name], cancellationToken);
            ended = await SystemctlAsync(["show", "--value", "--property=ExecMainStatus", name], cancellationToken);
        }
        finally
        {
            await SystemctlAsync(["stop", name], CancellationToken.None);
            await SystemctlAsync(["reset-failed", name], CancellationToken.None);
            File.Delete(path);
        }
        if (!s_setupFailures.TryGetValue(ended.Text, out string? part))
            return await File.ReadAllTextAsync(output, cancellationToken) is [_, ..] json ? CheckReport.Parse(json) : null;
        // systemd's own log does not say which credential it cannot decrypt.
        BootException? cause = part == Credentials ? ExplainBrokenCredentials() : null;
        return new CheckReport().WithProblems(CheckReport.Systemd, cause ?? new BootException(
            $"systemd cannot set up the {part} of {unit.Name}", $"correct what its log names: {SystemdService.Journal(name)}"));
    }

    /// <returns>Null if all can be decrypted.</returns>
    private BootException? ExplainBrokenCredentials()
    {
        List<(UnitCredential Credential, string Cause)> broken = [];
        foreach (UnitCredential credential in _credentials.Values.Where(static each => each.IsEncrypted))
        {
            try
            {
                credential.Decrypt();
            }
            catch (SettingsException failure)
            {
                broken.Add((credential, failure.Message));
            }
        }
        if (broken is not [var first, ..])
            return null;
        UnitFiles unit = _service.Unit!.Files;
        string fix = first.Credential.NeedsTpm() == true && CredentialTool.FindMissingTpmLibrary() is { } library
            ? $"systemd needs {library} for the TPM: {CredentialTool.InstallTpmLibraries}"
            : unit.Name != ServerLaunch.UsualUnit ? "encrypt each secret again"
            : broken.All(each => File.Exists(Path.Join(unit.CredentialFolder, each.Credential.Name)))
                ? "do not stop the member, whose copies are used for this; run: etcd secret rebind"
            : "run this, and paste your copy of each secret when it asks; a file can take the place of each -: "
                + ShellLine.Of($"etcd secret set {broken.SelectMany(static each => new[] { each.Credential.Name, "-" })}");
        return new BootException(string.Join("; ", broken.Select(static each => each.Cause)), fix);
    }

    /// <summary>Without systemd, the trial gets only the unit's user, groups, variables, credentials and working directory.</summary>
    private async Task<CheckReport> RunAsUserAsync(CancellationToken cancellationToken)
    {
        ServerLaunch launch = _service.WithoutPlaceholders();
        bool hasCredentials = _credentials.Count > 0 && Environment.IsPrivilegedProcess;
        if (hasCredentials && ExplainBrokenCredentials() is { } broken)
            return new CheckReport().WithProblems(CheckReport.Systemd, broken);
        bool isDynamic = launch.Unit?.Files.IsOn("DynamicUser") == true;
        string user = isDynamic ? "" : launch.Unit?.User ?? "";
        FileOwner? owner = FileOwner.Find(user);
        string? credentials = hasCredentials ? CopyCredentials(owner) : null;
        string InTrial(string value) =>
            credentials is null ? value : value.Replace(launch.Unit!.Files.CredentialFolder, credentials, StringComparison.Ordinal);

        string[] withGroups = isDynamic ? [] : SwitchToGroupsOf(launch.Unit);
        string[] command = [.. withGroups, .. s_check, .. launch.Arguments.Select(InTrial)];
        ProcessStartInfo start = Programs.Prepare(command[0], command[1..]);
        start.UserName = withGroups.Length > 0 || owner is { IsCurrentUser: true } ? "" : owner?.Name ?? user;
        start.WorkingDirectory = Directory.Exists(launch.WorkingDirectory) ? launch.WorkingDirectory : "/";
        foreach (string name in start.Environment.Keys.Except(["PATH", "DOTNET_ROOT"]).ToArray())
            start.Environment.Remove(name);
        foreach ((string name, string value) in launch.Variables)
            start.Environment[name] = InTrial(value);
        if (credentials is not null)
            start.Environment[SystemdCredential.FolderVariable] = credentials;
        ProgramResult trial = await Programs.RunAsync(start, [], cancellationToken);
        return trial.Output.Length > 0
            ? CheckReport.Parse(trial.Text)
            : throw new SettingsException($"exit {trial.ExitCode}: {trial.Error}");
    }

    /// <returns>Their folder.</returns>
    private string CopyCredentials(FileOwner? owner)
    {
        string folder = Path.Join(Folder, Credentials);
        ClusterSetup.CreateFolder(folder, isPrivate: true);
        foreach (UnitCredential credential in _credentials.Values.Where(static each => File.Exists(each.Path)))
        {
            byte[] secret = credential.IsEncrypted ? credential.Decrypt() : InputLimit.Secret.Read(credential.Path);
            string copy = WritePrivate(Path.Join(Credentials, credential.Name), secret);
            owner?.Take(copy);
        }
        owner?.Take(folder);
        return folder;
    }
}
