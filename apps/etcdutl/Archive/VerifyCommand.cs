using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcdutl.Archive;

/// <summary><c>archive verify</c>.</summary>
internal static class VerifyCommand
{
    public static Command Create() => new Command
    {
        Use = "verify <url>",
        Short = "Checks every object of an archive, and replays its newest moment",
        Run = RunAsync,
        CleansUp = true,
    }.With(
        Flag.Bool("skip-replay", value: false, "Only check hashes and the chain; this needs no room on the disk"),
        ScratchFolder.Flag("$TMPDIR"));

    private static async Task RunAsync(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 1, "etcdutl archive verify URL");
        invocation.RequireSimpleFormat();
        using ScratchFolder? scratch = invocation.Flags.IsOn("skip-replay") ? null : new ScratchFolder(invocation);
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        HashSet<string> damage = [];
        void Note(ArchiveException found)
        {
            if (damage.Add(found.Message))
                archive.Progress.Print($"damage: {found.Message}");
        }
        foreach (Timeline timeline in archive.Timelines)
        {
            var check = new ArchiveCheck(timeline, archive) { Keys = archive.Keys };
            foreach (ArchiveException found in await check.RunAsync(invocation.Interrupted))
                Note(found);
            archive.Progress.Print($"timeline {timeline.Name.Number}: read {Plural.Of(timeline.Bases.Count, "base")} and "
                + $"{Plural.Of(check.Segments, "segment")}, {ByteCount.Format((ulong)check.Bytes)}");
            if (check.Undecrypted > 0)
                archive.Progress.Warn($"without --encryption-key, only the hashes of {check.Undecrypted} encrypted objects are checked");
        }
        try
        {
            RecoveryPlan plan = await archive.PlanAsync(new RecoveryTarget());
            if (scratch is not null)
            {
                using ReplayedState state = await scratch.ExplainAsync(archive.ReplayAsync(plan, scratch.Database));
                archive.Progress.Print($"replayed the newest moment: {archive.Describe(plan, state.Kv.CurrentRevision)}");
            }
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged || damage.Count > 0)
        {
            Note(failure);
        }
        if (damage.Count > 0)
        {
            throw new ArchiveException(
                ArchiveError.Damaged, $"the archive is damaged in {Plural.Of(damage.Count, "place")}",
                "put the original objects back. Until then, take moments before the damage, or after the next base");
        }
        archive.Progress.Print("no damage found");
    }
}
