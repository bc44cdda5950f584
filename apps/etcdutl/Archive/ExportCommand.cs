using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Restoring;
using Etcd.Store.V2;

namespace Etcdutl.Archive;

/// <summary><c>archive export</c>.</summary>
internal static class ExportCommand
{
    public static Command Create() => new Command
    {
        Use = "export <url> <filename> [--rev N | --at TIME]",
        Short = "Writes one moment, by default the newest, as an ordinary snapshot",
        Run = RunAsync,
        CleansUp = true,
    }.With([.. MomentFlags.All(), OpenArchive.PlainFlag(), ScratchFolder.Flag("beside the file")]);

    private static async Task RunAsync(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 2, "etcdutl archive export URL FILE [--rev N | --at TIME]");
        invocation.RequireSimpleOrJson();
        RecoveryTarget moment = MomentFlags.Read(invocation);
        string path = invocation.Arguments[1];
        SnapshotExport.CheckTarget(invocation, path);
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        RecoveryPlan plan = await archive.PlanAsync(moment);
        using var export = new SnapshotExport(invocation, path);
        long revision;
        V2Store v2;
        DataKey? key;
        using (ReplayedState state = await export.Scratch.ExplainAsync(archive.ReplayAsync(plan, export.Scratch.Database)))
            (revision, v2, key) = (state.Kv.CurrentRevision, state.V2, state.Key);
        export.Finish(archive.Progress, archive.Describe(plan, revision), v2, key);
        invocation.Report(json => json.Member("changed", true).Member("path", path).Member("timeline", plan.Timeline.Name.Number)
            .Member("revision", revision));
    }
}
