using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Restoring.Offline;
using Etcd.Store.Membership;

namespace Etcdutl.Commands;

/// <summary><c>migrate</c>: prepares a data directory for another version of etcd.</summary>
internal static class MigrateCommand
{
    public static Command Create() => new Command
    {
        Use = "migrate",
        Short = "Migrates schema of etcd data dir files to make them compatible with different etcd version",
        Run = RunAsync,
    }.With(
        Flag.Required("data-dir", "Path to the etcd data dir"),
        Flag.Required("target-version", "Target etcd version to migrate contents of data dir. Minimal value 3.5. Format \"X.Y\" for example 3.6."),
        Flag.Bool("force", value: false, "Ignore migration failure and forcefully override storage version. Not recommended."));

    private static Task RunAsync(Invocation invocation)
    {
        ClusterVersion target = ParseTarget(invocation.Flags.Text("target-version"));
        MemberFolders folders = MemberFolders.Of(invocation.Flags.Text("data-dir"));
        new SchemaMigration(Invocation.Files, folders, invocation.Databases, invocation.Keys, invocation.Log)
            .Run(target, invocation.Flags.IsOn("force"));
        return Task.CompletedTask;
    }

    private static ClusterVersion ParseTarget(string text)
    {
        string[] parts = text.Split('.');
        if (parts.Length != 2)
            throw CommandRun.BadArguments($"wrong target version format, expected \"X.Y\", got {GoString.Quote(text)}");
        foreach (string part in parts)
        {
            if (GoNumber.ParseProblem(part, autoBase: false) is { } problem)
                throw CommandRun.BadArguments($"failed to parse target version: {problem}");
        }
        if (!ClusterVersion.TryParse(text + ".0", out ClusterVersion target) || target < ClusterVersion.V35)
            throw CommandRun.BadArguments($"target version {GoString.Quote(text)} not supported. Minimal \"3.5\"");
        return target;
    }
}
