using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Restoring;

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
        Flag.Number("timeline", 0, "Replay the newest moment of this timeline"),
        OpenArchive.PlainFlag(),
        ScratchFolder.Flag("$TMPDIR"));

    private static async Task RunAsync(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 1, "etcdutl archive verify URL");
        invocation.RequireSimpleOrJson();
        var newest = new RecoveryTarget { Timeline = (int?)MomentFlags.Positive(invocation.Flags, "timeline", int.MaxValue) };
        using ScratchFolder? scratch = invocation.Flags.IsOn("skip-replay") ? null : new ScratchFolder(invocation);
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        HashSet<string> damage = [];
        string fix = "put the original objects back. Until then, take moments before the damage, or after the next base";
        void Note(ArchiveException found)
        {
            if (!damage.Add(found.Message))
                return;
            archive.Progress.Print($"damage: {found.Message}");
            if (found.Fix.Contains($"--{OpenArchive.AllowPlain}", StringComparison.Ordinal))
                fix = found.Fix;
        }
        List<string> doubts = [];
        void NoteDoubt(string doubt)
        {
            doubts.Add(doubt);
            archive.Progress.Print($"not vouched for: {doubt}");
        }

        long? replayed = null;
        long undecrypted = 0;
        KeyException? wrongKey = null;
        async Task<ArchiveCheck> CheckAsync(Timeline timeline, Keyring keys)
        {
            var check = new ArchiveCheck(timeline, archive) { Keys = keys, AllowsPlain = archive.AllowsPlain };
            try
            {
                foreach (ArchiveException found in await check.RunAsync(invocation.Interrupted))
                    Note(found);
                return check;
            }
            catch (KeyException failure) when (failure.Error == KeyError.Wrong)
            {
                // An operator who has lost an earlier key still needs to know whether the newest moment can be restored.
                wrongKey ??= failure;
                return await CheckAsync(timeline, Keyring.None);
            }
        }
        foreach (Timeline timeline in archive.Timelines)
        {
            ArchiveCheck check = await CheckAsync(timeline, archive.Keys);
            archive.Progress.Print($"timeline {timeline.Name.Number}: read {Plural.Of(timeline.Bases.Count, "base")} and "
                + $"{Plural.Of(check.Segments, "segment")}, {ByteCount.Format((ulong)check.Bytes)}, "
                + $"and {Plural.Of(check.Proofs, "proof")}");
            undecrypted += check.Undecrypted;
            string lacking = wrongKey is null ? "--encryption-key" : "all their keys";
            if (check.Undecrypted > 0)
                archive.Progress.Warn($"without {lacking}, only the hashes of {check.Undecrypted} encrypted objects are checked");
            foreach (string doubt in DoubtsAbout(timeline, check, archive))
                NoteDoubt(doubt);
        }
        try
        {
            RecoveryPlan plan = await archive.PlanAsync(newest);
            if (scratch is not null)
            {
                using ReplayedState state = await scratch.ExplainAsync(archive.ReplayAsync(plan, scratch.Database));
                replayed = state.Kv.CurrentRevision;
                archive.Progress.Print($"replayed the newest moment: {archive.Describe(plan, state.Kv.CurrentRevision)}");
                if (state.Auth.Current.Roles.ContainsKey(IssuedList.RoleName)
                    && (await archive.Store.ListAsync(plan.Timeline.Reader.Names.Setups, invocation.Interrupted)).Count == 0)
                {
                    NoteDoubt("the CAs and settings of this managed cluster are not in the archive");
                }
            }
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged || damage.Count > 0)
        {
            Note(failure);
        }
        invocation.Report(json => json.Member("ok", damage.Count == 0 && wrongKey is null).Member("damage", damage)
            .Member("replayedRevision", replayed).Member("undecryptedObjects", undecrypted).Member("notChecked", doubts));
        if (damage.Count > 0)
            throw new ArchiveException(ArchiveError.Damaged, $"the archive is damaged in {Plural.Of(damage.Count, "place")}", fix);
        if (wrongKey is not null)
            throw wrongKey;
        if (scratch is null)
            NoteDoubt("that the newest moment can be restored, because of --skip-replay");
        archive.Progress.Print("no damage found");
    }

    private static IEnumerable<string> DoubtsAbout(Timeline timeline, ArchiveCheck check, OpenArchive archive)
    {
        foreach (string doubt in check.Doubts)
            yield return doubt;
        if (timeline.Head.Lost is { } lost && archive.Timelines.All(each => each.Name != lost))
            yield return $"timeline {lost.Number} had vanished when this one began, and is not here";
        if (check.Plain > 0)
            yield return $"who wrote {Plural.Of(check.Plain, "plain object")}: without encryption, hashes show damage but no forgery";
        string before = timeline.Spans is [var first, ..] && first.From.Time <= timeline.Head.Mark.Time
            ? $"before {archive.Time.Print(first.From)} or "
            : "";
        yield return $"anything {before}after {archive.Time.Print(timeline.Head.Mark)}: objects removed at either end leave no trace";
    }
}
