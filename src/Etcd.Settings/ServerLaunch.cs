using System.Net;

namespace Etcd.Settings;

/// <summary>The arguments and variables with which a machine starts its member. Methods throw <see cref="SettingsException"/>.</summary>
/// <param name="Origin">Where they are from.</param>
/// <param name="Arguments">Without the program's name.</param>
/// <param name="Unit">Null if they are not from a unit.</param>
public sealed record ServerLaunch(
    string Origin, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Variables, ServiceUnit? Unit = null)
{
    public const string UsualUnit = "etcd.service";

    public string WorkingDirectory => Unit?.WorkingDirectory ?? "";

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
            return FromUnit(UsualUnit);
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    /// <param name="name">Or a path.</param>
    public static ServerLaunch FromUnit(string name)
    {
        string path = name.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(name)
            : ServiceUnit.Find(Path.ChangeExtension(name, "service"), ServiceUnit.Folders)
            ?? throw new SettingsException($"found no settings of a member: this machine has no unit {name}");
        string folder = Path.GetDirectoryName(path)!;
        ServiceUnit unit = ServiceUnit.Read(path, ServiceUnit.Folders.Contains(folder) ? ServiceUnit.Folders : [folder], Dns.GetHostName());
        IReadOnlyList<string> command = ShellCommand.Unwrap(unit.Command) ?? unit.Command;
        return IsEtcd(command[0].TrimStart('-', '+', '!', ':'))
            ? new(path, [.. command.Skip(1)], unit.Variables, unit)
            : throw new SettingsException($"{path} starts {unit.Command[0]}, so the settings of its etcd are unknown")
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
                variables[TextOf(At(variable, "name"))] = TextOf(At(variable, "value"));
            if (words is [var program, .. var arguments] && IsEtcd(program))
                return new(path, arguments, variables);
        }
        throw new SettingsException($"{path} is not a pod with a container whose command is etcd");

        static YamlItem? At(YamlItem? map, string key) => (map as YamlMap)?.Pairs.FirstOrDefault(pair => pair.Key == key).Value;
        static IReadOnlyList<YamlItem> ListAt(YamlItem? map, string key) => (At(map, key) as YamlList)?.Items ?? [];
        static string TextOf(YamlItem? item) => (item as YamlText)?.Value ?? "";
    }

    public MemberSettings ReadSettings(Action<string> warn) => MemberSettings.Read(Arguments, Variables, WorkingDirectory, warn);

    // A shell or a container engine may give the server any other settings.
    private static bool IsEtcd(string program) => Path.GetFileName(program).StartsWith("etcd", StringComparison.Ordinal);
}
