using Etcd.Cli;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Settings;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads <c>ETCD_*</c> variables into options, after the flags.</summary>
internal static class EnvironmentSettings
{
    private const string Prefix = "ETCD_";

    /// <summary>Read by Go's etcd beside its flags; they mean nothing here and are not mistakes either.</summary>
    private static readonly string[] s_quiet = ["ETCD_UNSUPPORTED_ARCH", "ETCD_VERIFY"];

    /// <summary>A flag wins over its variable, with a notice (docs/compat/configuration.md says why we do not refuse).</summary>
    /// <returns>Null, or why the server must not start.</returns>
    public static string? Apply(ServerOptions options, IReadOnlyDictionary<string, string> environment, List<Notice> notices)
    {
        var byFlag = new HashSet<string>(options.Explicit, StringComparer.Ordinal);
        foreach ((string variable, string given) in environment.Where(static v => IsSetting(v.Key) && v.Value.Length > 0).OrderBy(static v => v.Key, StringComparer.Ordinal))
        {
            if (FlagTable.FindVariable(variable) is not { } setting)
            {
                if (Safeguards.MeantByVariable(variable) is { } meant)
                    return OptionRules.Refusal($"{variable} is not a setting; write {meant}, or remove it");
                Safeguards.NoteUnknown(variable, options);
                // Without its value, which may be a password that is meant for another program.
                string hint = IsServiceLink(variable, given)
                    ? "; Kubernetes sets it for a Service, and it has no effect"
                    : NameSuggestion.For(variable, FlagTable.All.Select(static setting => setting.Variable), "");
                notices.Add(Notice.Warn($"unrecognized environment variable {variable}{hint}"));
                continue;
            }
            if (byFlag.Contains(setting.Name))
            {
                notices.Add(Notice.Warn($"recognized environment variable {variable}, but unused: shadowed by corresponding flag"));
                continue;
            }
            string value = VariableValue.Clean(variable, given, setting.IsSecret, warning => notices.Add(Notice.Warn(warning)));
            if (setting.Give(options, value) is { } reason)
            {
                if (!MayBeAnotherPrograms(setting))
                    return $"invalid value \"{setting.Show(value)}\" for {variable}: {reason}";
                notices.Add(Notice.Warn($"ignored environment variable {variable}: its value is not valid for --{setting.Name}"));
                continue;
            }
            options.Explicit.Add(setting.Name);
            notices.Add(Notice.Info($"recognized and used environment variable {variable}={setting.Show(value)}"));
            CommandLine.Remark(notices, setting, variable, value);
        }
        return null;
    }

    /// <summary>Scripts and other programs export names such as <c>ETCD_CONFIG</c> and <c>ETCD_DEBUG</c>. Go's etcd has dropped those
    /// flags, and starts.</summary>
    private static bool MayBeAnotherPrograms(Setting setting) => setting.Section == FlagSections.Old || setting.NoEffect is not null;

    /// <summary>The kubelet describes a Service called "etcd" by variables such as <c>ETCD_PORT=tcp://10.0.0.1:2379</c>.</summary>
    private static bool IsServiceLink(string variable, string value) =>
        value.StartsWith("tcp://", StringComparison.Ordinal) || variable.EndsWith("_SERVICE_HOST", StringComparison.Ordinal)
        || variable.Contains("_SERVICE_PORT", StringComparison.Ordinal) || variable.Contains("_TCP_", StringComparison.Ordinal);

    public static bool IsSetting(string variable) =>
        variable.StartsWith(Prefix, StringComparison.Ordinal) && !s_quiet.Contains(variable);
}
