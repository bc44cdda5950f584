using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>The arguments and variables with which a machine starts its member. Methods throw <see cref="SettingsException"/>.</summary>
/// <param name="Origin">Where they are from.</param>
/// <param name="Arguments">Without the program's name.</param>
/// <param name="Unit">Null if they are not from a unit.</param>
public sealed record ServerLaunch(
    string Origin, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Variables, ServiceUnit? Unit = null)
{
    public const string UsualUnit = "etcd.service";

    /// <summary>The name under which a pod's variables stand that its manifest does not list.</summary>
    private const string Unlisted = "envFrom";

    public string WorkingDirectory { get => field ?? Unit?.WorkingDirectory ?? ""; private init; }

    /// <summary>Whether the unit starts another program, which may give etcd any arguments.</summary>
    public bool StartsScript { get; private init; }

    /// <summary>systemd is asked once for a command. The drop-ins that our commands write change neither the unit's command, its user nor
    /// its environment files, which are read anew at each use.</summary>
    private static UnitFiles UsualFiles => field ??= UnitFiles.Ask(UsualUnit);

    public static ServerLaunch FromConfigFile(string path, IReadOnlyDictionary<string, string> variables) =>
        new(path, ["--config-file", path], variables);

    public static ServerLaunch FromEnvironmentFile(string path)
    {
        Dictionary<string, string> variables = [];
        EnvironmentFile.Read(path, variables, skipsOtherLines: IsReadByUsualUnit(path));
        return new(path, [.. ServiceUnit.Words(variables.GetValueOrDefault("DAEMON_ARGS", ""))], variables);
    }

    /// <summary>Whether an environment file is known to be read by systemd, and not by a shell.</summary>
    public static bool IsReadByUsualUnit(string path) =>
        TryFromUsualUnit()?.Unit!.EnvironmentFiles.Contains(Path.GetFullPath(path)) == true;

    /// <returns>Null if there is none, or it starts another program, such as a shell.</returns>
    public static ServerLaunch? TryFromUsualUnit()
    {
        try
        {
            return FromUnitFiles(UsualFiles).WithoutPlaceholders();
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    /// <summary>The arguments and variables that a running member has.</summary>
    public static ServerLaunch FromProcess(RunningProcess process) =>
        process.ReadCommand() is [_, .. var arguments] && FileStatus.Read($"{process.Folder}/cwd") is not null
            ? new($"process {process.Id}", arguments, process.ReadVariables())
            {
                WorkingDirectory = new FileInfo($"{process.Folder}/cwd").LinkTarget!,
            }
            : throw new SettingsException($"{FileStatus.CurrentUser} may not read the settings of process {process.Id}");

    /// <param name="name">Or a path.</param>
    public static ServerLaunch FromUnit(string name) => FromUnitFiles(UnitFiles.Ask(name)).WithoutPlaceholders();

    /// <summary>Its values may have placeholders, so it is for a caller that lets systemd run the unit's own lines.</summary>
    /// <param name="admitsScript">Whether a unit that starts another program counts as one that starts etcd without arguments.</param>
    public static ServerLaunch FromUnitFiles(UnitFiles files, bool admitsScript = false)
    {
        var unit = ServiceUnit.Read(files);
        return (ShellCommand.Unwrap(unit.Command) ?? [.. unit.Command]) is [var program, .. var arguments] && MemberProcess.IsEtcd(program)
            ? new(files.Paths[0], arguments, unit.Variables, unit)
            : admitsScript ? new(files.Paths[0], [], unit.Variables, unit) { StartsScript = true }
            : throw new SettingsException(
                $"{files.Paths[0]} starts {unit.Command.FirstOrDefault()}, so the settings of its etcd are unknown")
            {
                StartsOtherProgram = true,
            };
    }

    /// <summary>A static pod, as kubeadm writes it. Its paths are taken for this machine's.</summary>
    public static ServerLaunch FromManifest(string path)
    {
        if (YamlFile.Read(path, out YamlMap? root) is { } problem)
            throw new SettingsException(problem);
        foreach (YamlItem container in ListAt(At(root, "spec"), "containers"))
        {
            string[] words = [.. ListAt(container, "command").Concat(ListAt(container, "args")).Select(TextOf)];
            Dictionary<string, string> variables = [];
            foreach (YamlItem variable in ListAt(container, "env"))
            {
                variables[TextOf(At(variable, "name"))] =
                    At(variable, "valueFrom") is null ? TextOf(At(variable, "value")) : Placeholder.For("valueFrom");
            }
            if (ListAt(container, Unlisted).Count > 0)
                variables[Unlisted] = Placeholder.For(Unlisted);
            if (words is [var program, .. var arguments] && MemberProcess.IsEtcd(program))
            {
                return new ServerLaunch(path, arguments, variables) { WorkingDirectory = TextOf(At(container, "workingDir")) }
                    .WithoutPlaceholders();
            }
        }
        throw new SettingsException($"{path} is not a pod with a container whose command is etcd");

        static YamlItem? At(YamlItem? map, string key) => (map as YamlMap)?.Pairs.FirstOrDefault(pair => pair.Key == key).Value;
        static IReadOnlyList<YamlItem> ListAt(YamlItem? map, string key) => (At(map, key) as YamlList)?.Items ?? [];
        // The kubelet replaces $(NAME) and $$.
        static string TextOf(YamlItem? item) => (item as YamlText)?.Value is not { } text ? ""
            : text.Contains("$(", StringComparison.Ordinal) || text.Contains("$$", StringComparison.Ordinal) ? Placeholder.For(text)
            : text;
    }

    /// <summary>The settings for a tool, in which the usual unit's credentials are <c>%d/NAME</c>. The tool decrypts those itself, because
    /// their folder ends with the member.</summary>
    public MemberSettings ReadSettings(Action<string> warn) => MemberSettings.Read(Arguments, Variables, WorkingDirectory, warn)
        .WithSecrets(static value => value.Replace($"/run/credentials/{UsualUnit}/", "%d/", StringComparison.Ordinal));

    /// <summary>Asks the running member for the values that only systemd or the kubelet could fill in.</summary>
    public ServerLaunch WithoutPlaceholders()
    {
        Dictionary<string, string> variables = Variables.Where(static each => !Placeholder.IsIn(each.Value)).ToDictionary();
        string[] open = [.. Variables.Keys.Except(variables.Keys)
            .Where(static name => name.StartsWith("ETCD_", StringComparison.Ordinal) || ServiceVariables.Has(name) || name == Unlisted)];
        if (Arguments.Concat(open.Select(name => Variables[name])).FirstOrDefault(Placeholder.IsIn) is not { } unknown)
            return this with { Variables = variables };
        ServerLaunch running = FromProcess(MemberProcess.Find(this) ?? throw new SettingsException(
            $"only a running member can tell what {Placeholder.FirstIn(unknown)} stands for in {Origin}, and none was found"));
        foreach ((string name, string value) in running.Variables.Where(each => open.Contains(each.Key) || open.Contains(Unlisted)))
            variables.TryAdd(name, value);
        return this with { Arguments = Arguments.Any(Placeholder.IsIn) ? running.Arguments : Arguments, Variables = variables };
    }
}
