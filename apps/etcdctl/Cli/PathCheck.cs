using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcdctl.Cli;

/// <summary>Says which parts of a command line may be paths, which must be UTF-8. Keys, values and the command of a lock are any bytes.
/// </summary>
internal static class PathCheck
{
    private static readonly string[] s_commandsOnFiles = ["snapshot", "pki", "client", "archive"];

    private static readonly string[] s_notPaths =
    [
        "prefix", "key-name", "dest-prefix", "match", "path", "swap-with-value", "with-value",
        "user", "username", "password", "dest-user", "dest-password", "new-user-password", "passphrase",
    ];

    /// <returns>Null, or why the command must not run.</returns>
    public static string? Find(Command command, FlagSet flags, Terminal terminal)
    {
        bool isOnFiles = command.Path.Split(' ') is [_, var family, ..] && s_commandsOnFiles.Contains(family);
        return Find(flags, terminal, isOnFiles) ?? (isOnFiles ? PathBytes.InArguments(flags.Arguments) : null);
    }

    /// <summary>Checks everything but the arguments.</summary>
    /// <inheritdoc cref="Find(Command, FlagSet, Terminal)" path="/returns"/>
    public static string? Find(FlagSet flags, Terminal terminal, bool isOnFiles = false)
    {
        isOnFiles |= flags.Find("data-dir") is { IsChanged: true };
        return PathBytes.InFlags(flags, s_notPaths)
            ?? PathBytes.InVariables(terminal.Environment, IsRead)
            ?? (isOnFiles ? PathBytes.InWorkingDirectory() : null);

        bool IsRead(string variable) => variable.Split('_', 2) switch
        {
            ["ETCDCTL", var rest] => rest.ToLowerInvariant().Replace('_', '-') is var name
                && flags.Find(name) is { IsChanged: false } && !s_notPaths.Contains(name),
            ["ETCD", _] => isOnFiles,
            _ => isOnFiles && PathBytes.IsSharedVariable(variable),
        };
    }
}
