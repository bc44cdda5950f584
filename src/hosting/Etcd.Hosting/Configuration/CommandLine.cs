using Etcd.Cli;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads flags, <c>ETCD_*</c> variables and the config file into <see cref="ServerOptions"/>. Flags follow the rules of Go's flag
/// package (<see cref="FlagSyntax.GoFlag"/>).</summary>
internal static class CommandLine
{
    private const int UsageExit = 2, RefusedExit = 1;
    private const string Version = "version";

    public static ParsedCommandLine Parse(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment)
    {
        var notices = new List<Notice>();
        var parsed = new ParsedCommandLine { Notices = notices };
        FlagSet flags = NewFlags(parsed.Options, notices);
        try
        {
            flags.Parse(arguments);
        }
        catch (HelpRequestedException)
        {
            return parsed with { ShowHelp = true };
        }
        catch (UsageException problem)
        {
            return parsed with { Failure = problem.Message, ExitCode = UsageExit };
        }
        if (flags.IsOn(Version))
            return parsed with { ShowVersion = true };
        if (flags.Arguments is [var argument, ..])
            return parsed with { Failure = OptionRules.Refusal($"'{argument}' is not a valid flag"), ExitCode = RefusedExit };
        string? refused;
        string file = parsed.Options.ConfigFile.Length > 0 ? parsed.Options.ConfigFile : environment.GetValueOrDefault("ETCD_CONFIG_FILE", "");
        if (file.Length > 0)
        {
            notices.Clear();
            notices.AddRange(ConfigFile.Announce(file, parsed.Options.Explicit, environment.Keys));
            ServerOptions ofFlags = parsed.Options;
            parsed = parsed with { Options = new ServerOptions { ConfigFile = file } };
            refused = ConfigFile.Apply(file, parsed.Options, notices) ?? Safeguards.FindDropped(parsed.Options, ofFlags, environment);
        }
        else
        {
            refused = EnvironmentSettings.Apply(parsed.Options, environment, notices);
        }
        refused ??= OptionRules.Check(parsed.Options, notices) ?? Safeguards.FindMissedData(parsed.Options);
        return refused is null ? parsed : parsed with { Failure = refused, ExitCode = RefusedExit };
    }

    /// <summary>The arguments of a process for others to read.</summary>
    internal static IReadOnlyList<string> WithoutSecrets(IReadOnlyList<string> arguments)
    {
        string[] shown = [.. arguments.Select(Secrets.HideLogins)];
        for (int i = 0; i < shown.Length; i++)
        {
            string[] parts = shown[i].TrimStart('-').Split('=', 2);
            if (!shown[i].StartsWith('-') || FlagTable.Find(parts[0]) is not { IsSecret: true })
                continue;
            if (parts.Length == 2)
                shown[i] = $"--{parts[0]}={Secrets.Hidden}";
            else if (i + 1 < shown.Length)
                shown[++i] = Secrets.Hidden;
        }
        return shown;
    }

    private static FlagSet NewFlags(ServerOptions options, List<Notice> notices)
    {
        var flags = new FlagSet(FlagSyntax.GoFlag) { Suggest = static name => NameSuggestion.For(name, FlagTable.All.Select(static setting => setting.Name), "--") };
        flags.Add(Flag.Bool(Version, value: false, "Print the version and exit."));
        foreach (Setting setting in FlagTable.AllWithOldNames)
        {
            Flag flag = setting.IsBool ? Flag.Bool(setting.Name, value: false, setting.Help) : Flag.Text(setting.Name, "", setting.Help);
            flag.IsSecret = setting.IsSecret;
            flag.Taker = text =>
            {
                options.Explicit.Add(setting.Name);
                Remark(notices, setting, "--" + setting.Name, text);
                return setting.Give(options, text);
            };
            flags.Add(flag);
        }
        return flags;
    }

    /// <summary>Notes a setting that was given, and what the operator should know if it works in another way than its name promises.</summary>
    /// <param name="where">The setting as it was written: a flag, a variable, a key.</param>
    internal static void Remark(List<Notice> notices, Setting setting, string where, string value)
    {
        notices.Add(new Notice(LogLevel.Debug, $"{where}={setting.Show(value)}"));
        if (setting.WhyIdle(value) is { } idle)
            notices.Add(Notice.Warn($"{where}: {idle}"));
        else if (setting.Replacement is { } replacement)
            notices.Add(Notice.Warn($"{where} is an old name that still works; write {replacement}"));
    }
}
