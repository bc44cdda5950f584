using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcdctl.Cli;

namespace Etcdctl.Globals;

/// <summary>Takes global flags from <c>ETCDCTL_*</c> variables.</summary>
internal static class EnvironmentFlags
{
    private const string Prefix = "ETCDCTL_";

    // ETCDCTL_API chooses between the v3 tool and the v2 tool. The watch variables are read by the watch command itself.
    private static readonly string[] s_otherVariables = ["ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"];

    public static void Apply(Invocation invocation)
    {
        IReadOnlyDictionary<string, string> environment = invocation.Terminal.Environment;
        HashSet<string> used = [.. s_otherVariables];
        Logger? log = null;
        foreach (Flag flag in Inherited(invocation.Command))
        {
            string variable = VariableOf(flag);
            if (!environment.TryGetValue(variable, out string? value) || value.Length == 0)
                continue;
            used.Add(variable);
            // A flag on the command line overrides its variable.
            if (flag.IsChanged)
                continue;
            // Compat: a value that does not parse is ignored, as etcdctl ignores it.
            _ = flag.TrySet(value);
        }
        foreach (string variable in environment.Keys.Where(name => name.StartsWith(Prefix, StringComparison.Ordinal) && !used.Contains(name)))
        {
            log ??= ClientLog.For(invocation.Terminal);
            log.Warn("unrecognized environment variable", ("environment-variable", variable)); // Without its value, which may be a password under a misspelt name.
        }
        if (invocation.Flags.IsOn("debug"))
        {
            foreach (Flag flag in Inherited(invocation.Command))
                invocation.Terminal.Error.Write($"{VariableOf(flag)}={Shown(flag)}\n");
        }
    }

    private static string Shown(Flag flag) => flag switch
    {
        { Name: "password" or "auth-jwt-token", Value.Length: > 0 } => "***",
        { Name: "user" } => flag.Value.Split(':')[0],
        { Kind: FlagKind.List } => $"[{flag.Value}]",
        _ => flag.Value,
    };

    public static string VariableOf(Flag flag) => SettingsValue.VariableOf(flag.Name, Prefix);

    private static IEnumerable<Flag> Inherited(Command command)
    {
        var flags = new FlagSet();
        for (Command? ancestor = command.Parent; ancestor is not null; ancestor = ancestor.Parent)
            flags.AddAll(ancestor.PersistentFlags);
        return flags.All;
    }
}
