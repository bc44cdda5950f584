using Etcd.Cli;
using Etcd.Foundation;
using Etcdctl.Globals;

namespace Etcdctl.Cli;

/// <summary>The flags of this run, for a command that it prints. Secrets are left out, and so is what the environment sets.</summary>
internal static class RepeatedFlags
{
    /// <returns>Words that are ready for a shell.</returns>
    public static string[] Of(Invocation invocation, Func<Flag, bool> isWanted) =>
    [
        .. invocation.Flags.All
            .Where(flag => flag.IsChanged && isWanted(flag) && flag.Name is not ("password" or "auth-jwt-token")
                && !IsFromEnvironment(invocation, flag))
            .Select(static flag => flag switch
            {
                { Kind: FlagKind.Bool, Value: "true" } => $"--{flag.Name}",
                // Without its password, which is asked for.
                { Name: "user" } => ShellLine.Of($"--user={flag.Value.Split(':')[0]}"),
                { Kind: FlagKind.List } => ShellLine.Of($"--{flag.Name}={string.Join(',', flag.Values)}"),
                _ => ShellLine.Of($"--{flag.Name}={flag.Value}"),
            }),
    ];

    public static bool IsGlobal(Invocation invocation, Flag flag) => invocation.Command.GlobalFlags().Find(flag.Name) is not null;

    private static bool IsFromEnvironment(Invocation invocation, Flag flag) =>
        IsGlobal(invocation, flag)
        && invocation.Terminal.Environment.GetValueOrDefault(EnvironmentFlags.VariableOf(flag)) == flag.Values[0];
}
