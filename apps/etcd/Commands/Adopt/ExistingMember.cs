using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.App.Commands.Setup;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Hosting.Restarting;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Adopt;

/// <summary>A member that somebody else has set up: its settings, and the place where one more can go.</summary>
internal sealed class ExistingMember
{
    private readonly ServerLaunch _launch;
    private readonly SettingsFile? _file;

    /// <exception cref="SettingsException">The settings cannot be found or used.</exception>
    public ExistingMember(CommandRun run)
    {
        try
        {
            _launch = LaunchFlags.Find(run);
        }
        catch (SettingsException unknown) when (!run.Flags.IsChanged(LaunchFlags.EnvFile))
        {
            throw new BootException(
                unknown.Message,
                "name the file that has all its settings: etcd adopt --env-file FILE, or --config-file FILE. If a script gives it flags, "
                    + "first move them into such a file. For another unit or pod, use --unit or --manifest",
                cause: unknown);
        }
        ParsedCommandLine parsed = _launch.Parse(out string? configFile);
        foreach (string warning in parsed.Warnings)
            run.Note($"warning: {warning}");
        Options = parsed.Failure is null ? parsed.Options : throw new SettingsException($"{_launch.Origin}: {parsed.Failure}");
        foreach (TransportSecurity side in new[] { Options.ClientTls, Options.PeerTls })
            (side.Settings.CertFile, side.Settings.KeyFile, side.Settings.TrustedCaFile) =
                (PathOf(side.Settings.CertFile), PathOf(side.Settings.KeyFile), PathOf(side.Settings.TrustedCaFile));
        _file = configFile is not null ? new SettingsFile(configFile, isYaml: true)
            : run.Flags.IsChanged(LaunchFlags.EnvFile) ? new SettingsFile(_launch.Origin, isYaml: false)
            : FindFileOf(_launch.Unit);
        foreach (SkippedLine line in LostSettingsCheck.FindSkipped(_launch).Where(LostSettingsCheck.IsSetting))
        {
            // Saving the file would give the member a setting that it has never had.
            if (line.IsOfEncoding && line.Path == _file?.Path)
                throw new BootException(line.Message, $"check that the member should have that value, and {line.Fix}");
            run.Note($"warning: {line.Message}");
        }
    }

    public ServerOptions Options { get; }

    /// <summary>The file that gets the new settings.</summary>
    public string SettingsPath => _file?.Path ?? DropIn ?? _launch.Origin;

    /// <summary>Lets the service write its certificates; null without a unit.</summary>
    public string? DropIn => _launch.Unit is not { Name: var name } ? null
        : Path.GetDirectoryName(_launch.Origin) is { } folder && !UnitFiles.Folders.Contains(folder) ? $"{folder}/{name}.d/adopted.conf"
        : $"{UnitFiles.AdminFolder}/{name}.d/adopted.conf";

    /// <summary>The kubelet restarts a pod as soon as its manifest changes, so that is left to the operator.</summary>
    public bool IsPod => _file is null && _launch.Unit is null;

    /// <summary>Where the manual expects root's <c>etcdctl.env</c>; null unless the member is the machine's <c>etcd.service</c>.</summary>
    private string? UsualClientFile => DropIn == $"{PackagedService.DropIns}/adopted.conf" ? $"{PackagedService.Folder}/etcdctl.env" : null;

    /// <summary>Lets root find the file in the same place as on a member of <c>etcd init</c>, unless another file is there.</summary>
    public void LinkClientFile(string target)
    {
        if (UsualClientFile is not { } link || Path.Exists(link))
            return;
        Directory.CreateDirectory(PackagedService.Folder);
        File.CreateSymbolicLink(link, target);
    }

    public void UnlinkClientFile(string folder)
    {
        if (UsualClientFile is { } link && Path.GetDirectoryName(new FileInfo(link).LinkTarget) == folder)
            File.Delete(link);
    }

    /// <summary>As the member resolves it.</summary>
    public string PathOf(string path) => _launch.PathOf(path);

    /// <summary>Reads and writes key files as the member will with <c>--seal-keys</c>.</summary>
    public ManagedFiles OpenSealedFiles(Terminal terminal)
    {
        var settings = Options.Given.Concat(_launch.ReadSettings(static _ => { }).Variables).DistinctBy(static each => each.Key)
            .ToDictionary();
        settings[SharedSettings.SealKeys] = "true";
        return SetupKeys.FilesFor(settings, terminal);
    }

    /// <summary>Tries the change on the text alone.</summary>
    /// <exception cref="BootException">The file cannot take it.</exception>
    public void Prepare(IReadOnlyDictionary<string, string> settings)
    {
        foreach ((string flag, string value) in settings)
            _file?.Set(flag, value);
    }

    /// <returns>What the operator does next.</returns>
    public string Add(IReadOnlyDictionary<string, string> settings, string folder)
    {
        if (DropIn is not null)
        {
            IEnumerable<string> variables = _file is not null ? []
                : settings.Select(static each =>
                    $"Environment={SettingsValue.ForUnit($"{FlagTable.Find(each.Key)!.Variable}={each.Value}")}\n");
            string text = $"[Service]\nReadWritePaths={SettingsValue.ForUnit("-" + folder)}\n{string.Concat(variables)}";
            PublicFile.Write(DropIn, text);
        }
        _file?.Save();
        return !IsPod ? Restart
            : $"Add to the command in {SettingsPath}, which restarts the member, and again after each `kubeadm upgrade`:"
                + string.Concat(settings.Select(static each => $"\n    - {SettingsValue.ForYamlItem($"--{each.Key}={each.Value}")}"));
    }

    /// <inheritdoc cref="Add"/>
    public string Remove(string[] flags)
    {
        if (IsOnCommandLine(flags[0]))
            return $"Remove --{string.Join(" and --", flags)} from the command in {_launch.Origin}, and restart the member.";
        Array.ForEach(flags, flag => _file?.Set(flag, null));
        _file?.Save();
        if (File.Exists(DropIn))
            File.Delete(DropIn);
        if (_launch.Unit is not null && Reread(_launch.Unit).ReadSettings(static _ => { })[flags[0]] is not null)
        {
            throw new BootException(
                $"{_launch.Unit.Name} still sets {flags[0]}, in a place that etcd adopt has not written",
                $"remove it there before the restart; see: {SystemdService.Command("cat", _launch.Unit.Name)}");
        }
        return Restart;
    }

    /// <summary>Writes a setting as a variable if the member has it as one, because Go's etcd exits if it gets the flag too.</summary>
    public string Spell(string flag, string value) =>
        FlagTable.Find(flag)!.Variable is var name && _launch.Variables.ContainsKey(name) ? $"{name}={value}" : $"--{flag}={value}";

    /// <summary>Whether the member gets this flag as an argument, which only the operator can remove.</summary>
    public bool IsOnCommandLine(string flag) =>
        Options.ConfigFile.Length == 0 && _launch.Arguments.Any(word => word.Contains($"-{flag}", StringComparison.Ordinal));

    /// <param name="isManaged">What its settings say after the command.</param>
    /// <param name="next">What the operator must do for the change to take effect.</param>
    public void Report(CommandRun run, bool isChanged, bool isManaged, params string[] next) => run.Report(json => json
        .Member("changed", isChanged).Member("name", Options.Member.Name).Member("managed", isManaged).Member("settingsFile", SettingsPath)
        .Member("next", next));

    private string Restart => _launch.Unit is { Name: var name }
        ? $"Restart it:\n  {SystemdService.Reload} && {SystemdService.Command("restart", Path.GetFileNameWithoutExtension(name))}"
        : "Restart it.";

    /// <summary>An instance has no file of its own, so an installed unit is found by its name.</summary>
    private static ServerLaunch Reread(ServiceUnit unit) =>
        ServerLaunch.FromUnit(unit.Files.Instance.Length > 0 && UnitFiles.TryOpen(unit.Name) is not null ? unit.Name : unit.Files.Paths[0]);

    /// <summary>The one that has the setting, though a later one may have been added since; or else the one that wins. A file in
    /// /run is written anew at each start, and would lose the setting.</summary>
    private static SettingsFile? FindFileOf(ServiceUnit? unit)
    {
        SettingsFile[] files =
            [.. (unit?.EnvironmentFiles ?? []).Where(static path => !path.StartsWith("/run/", StringComparison.Ordinal))
                .Select(static path => new SettingsFile(path, isYaml: false, isOfUnit: true))];
        return files.LastOrDefault(static file => file.Values.ContainsKey(MemberSettings.ManagedDirectory)) ?? files.LastOrDefault();
    }
}
