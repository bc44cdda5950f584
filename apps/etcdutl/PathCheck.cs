using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcdutl;

/// <summary>Says which parts of a command line may be paths, which must be UTF-8. Keys and the names of buckets are any bytes.</summary>
internal static class PathCheck
{
    /// <exception cref="ExitException">A path is not UTF-8.</exception>
    public static void Apply(Command command, FlagSet flags, Terminal terminal)
    {
        string[] words = command.Path.Split(' ');
        if (words is [_, "version" or "help" or "completion", ..])
            return;
        bool endsInKeys = words is [_, "bbolt", "keys" or "get" or "stats"] or [_, "iterate-bucket"] or [_, "dump", "db"];
        string? problem = PathBytes.InArguments(endsInKeys ? flags.Arguments.Take(1) : flags.Arguments)
            ?? PathBytes.InFlags(flags, notPaths: ["key", "prefix", "user"])
            ?? PathBytes.InVariables(
                terminal.Environment, static name => name.StartsWith("ETCD_", StringComparison.Ordinal) || PathBytes.IsSharedVariable(name))
            ?? PathBytes.InWorkingDirectory();
        if (problem is not null)
            throw CommandRun.BadArguments(problem);
    }
}
