using Etcd.Archive;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Restoring.Offline.Restore;
using Etcd.Settings;
using Etcd.Store.Membership;
using Etcdutl.Restore;

namespace Etcdutl.Recover;

/// <summary><c>recover</c> (docs/adr/0056-autopilot-and-recover.md).</summary>
internal static class RecoverCommand
{
    private const string Yes = "yes", Summary = "summary", Copy = RestoreFlags.Copy, Wait = "wait";

    /// <summary>The chart's job sets it to NAMESPACE/SECRET, and the job for Bitnami's charts to "none".</summary>
    private const string RecordVariable = "STATEFULSET_RECORD";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    public static Command Create() => new Command
    {
        Use = "recover [DATA-DIR[:WAL-DIR] | SUMMARY]...",
        Short = "After a quorum is lost for good, makes a new cluster of the freshest surviving member",
        IsOwn = true,
        Long = """
            Compares stopped members of one cluster, picks the one with the freshest log, says what would be lost, and asks.
            If the cluster's archive has later writes than that member, it takes the data from the archive.
            The result is a cluster of one member with a new cluster ID and a raised revision. The old data is kept beside it.
            The old cluster is fenced through its archive, so its members stop serving if they return.

            On one machine, give the survivors' data directories, or copies: the freshest is recovered where it is.
            For survivors on several machines, run `etcdutl recover --summary` on the others, and give the words that they print.

            Without a directory, or with a flag that names settings, the member of those settings is a survivor, too,
            and the recovered data goes into its data directory.
            """,
        AlwaysShowsLong = true,
        Run = RunAsync,
        CleansUp = true,
    }.With(
    [
        .. SurvivorSet.SettingsFlags(),
        .. RecoveryArchive.Flags(),
        Flag.Bool(Summary, value: false, "Only print one word that describes the survivor, for `recover` on another machine"),
        Flag.Bool(Copy, value: false, "The data is a copy of a cluster that still exists: do not read, fence or write to its archive"),
        .. RestoreFlags.FenceFlags(),
        Flag.Bool(RestoreFlags.DiscardLater, value: false, "Go on although a survivor with a damaged database has later writes"),
        Flag.Bool(Wait, value: false, "If a survivor is still running, wait until it has stopped"),
        Flag.Bool(Yes, value: false, "Do not ask"),
        Flag.Number(RestoreFlags.Bump, RestorePoint.UsualBump, "Raise the revision by at least this much"),
    ]);

    private static async Task RunAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        Fencing fencing = RestoreFlags.ReadFencing(invocation.Flags);
        long bump = RestoreFlags.ReadBump(invocation.Flags);
        int? timeline = (int?)MomentFlags.Positive(invocation.Flags, RecoveryArchive.Timeline, int.MaxValue);
        var survivors = new SurvivorSet(invocation);
        if (invocation.Flags.IsOn(Wait))
            await WaitUntilStoppedAsync(invocation, survivors);
        await UndoInterruptionsAsync(invocation, survivors);
        Survey(invocation, survivors);
        ByteWriter output = invocation.Terminal.Out;
        if (invocation.Flags.IsOn(Summary))
        {
            string[] summaries =
                [.. survivors.Directories.Select(static each => each.Survivor).OfType<Survivor>().Select(SurvivorSummary.Write)];
            Array.ForEach(summaries, output.WriteLine);
            invocation.Report(json => json.Member("summaries", summaries));
            return;
        }

        output.Write(RecoveryText.Table(survivors));
        IReadOnlyList<Survivor> all = survivors.All;
        Survivor chosen = SurvivorChoice.Choose(all);
        SurvivorDirectory source = survivors.DirectoryOf(chosen) ?? throw Elsewhere(chosen, all);
        Place target = survivors.Own is null ? new Place(source.DataDirectory, source.WalDirectory) : survivors.Places[0];
        StoredMember self = ChooseSelf(survivors, source, target);
        string among = all.Any(static each => each.IsDamaged) ? " of those with a sound database" : "";
        output.WriteLine($"{TerminalText.Printable(chosen.Title)} has the freshest log{among}.");
        bool isCopy = invocation.Flags.IsOn(Copy);
        using IObjectStore? archive = isCopy ? null : RecoveryArchive.Open(invocation, survivors, source, fencing);
        var from = new SurvivorSource(source)
        {
            HighestRevision = all.Max(static each => each.Revision),
            Archive = archive,
            IgnoresArchive = invocation.Flags.IsOn(RecoveryArchive.Ignore),
            Timeline = timeline,
        };
        await PreviewAsync(invocation, from, all, fencing);
        await ConfirmAsync(invocation, $"Make it a new cluster of one member, {TerminalText.Printable(self.Name)}, in {target.Data}?");

        var request = new RestoreJobRequest(from, target.Data, NewMembers.Alone(self))
        {
            WalDirectory = target.Wal,
            Bump = bump,
            IsCopy = isCopy,
            Fencing = fencing,
        };
        RestoreReport report = await ReplaceAsync(invocation, survivors, chosen, request);
        PrintNextSteps(invocation, survivors, target, self, report);
    }

    private static void PrintNextSteps(Invocation invocation, SurvivorSet survivors, Place target, StoredMember self, RestoreReport report)
    {
        // A survivor that was removed may be listed again under another id. Members without settings share one name.
        bool IsSelf(StoredMember member) => member.Id == self.Id || (member.Name == self.Name && self.Name != "default");
        StoredMember[] others = invocation.Flags.IsOn(Copy) ? [] : [.. report.Data.Content.Members.Where(member => !IsSelf(member))];
        IEnumerable<string> steps = invocation.Terminal.Environment.GetValueOrDefault(RecordVariable)?.Split('/') switch
        {
            [var space, var secret] => RecoveryText.NextStepsOfPod(new RecordSecret(space, secret), report.ClusterId),
            ["none"] => RecoveryText.NextStepsOfPodWithoutRecord,
            _ => RecoveryText.NextSteps(survivors.Own, target, self, others),
        };
        foreach (string line in steps)
            invocation.Terminal.Out.WriteLine(line);
    }

    private static async Task PreviewAsync(Invocation invocation, SurvivorSource source, IReadOnlyList<Survivor> all, Fencing fencing)
    {
        using var progress = new ProgressLine(invocation.Terminal, TimeProvider.System);
        progress.Show(static () => "comparing the survivor with the archive");
        ArchiveComparison? archive = await ArchiveComparison.MakeAsync(source, Invocation.Files, invocation.Interrupted);
        bool isArchived = source is { IgnoresArchive: true, Archive: not null }
            ? await ArchiveComparison.FindTimelinesAsync(source, Invocation.Files, invocation.Interrupted) is [_, ..]
            : archive?.Own is not null;
        foreach (string line in RecoveryText.Consequences(source.Directory, all, archive, new LocalTime(invocation.Terminal)))
            progress.Print(line);
        if (invocation.Flags.IsOn(Copy))
            progress.Print("  archive    stays the original's: give the copy another --archive-url, or none");
        else if (invocation.Flags.IsOn(RecoveryArchive.Ignore))
            progress.Print("  archive    not compared: writes that only the archive has are lost");
        else if (archive is null && ArchiveComparison.ClaimOf(source.Directory, Invocation.Files)?.Timeline is not null)
            progress.Print("  archive    not compared: if these directories are older copies, add --archive-url to get the later writes");
        if (isArchived && fencing != Fencing.None)
            progress.Print("  fence      the old cluster will stop serving when it sees the archive again");
        else if (!invocation.Flags.IsOn(Copy) && source.Directory.Members.Count > 1)
            progress.Print("  fence      none: if the other members return with their data, they can run as a second cluster");
        RejectKnownHarm(invocation.Flags, source, all, archive, fencing);
    }

    /// <summary>These need a flag of their own, because <c>--yes</c> agrees to whatever the preview shows.</summary>
    private static void RejectKnownHarm(
        FlagSet flags, SurvivorSource source, IReadOnlyList<Survivor> all, ArchiveComparison? archive, Fencing fencing)
    {
        Survivor chosen = source.Directory.Survivor!;
        ulong reached = archive?.Plan?.LastIndex ?? 0;
        if (!flags.IsOn(RestoreFlags.DiscardLater) && RecoveryText.FresherThan(chosen, all)
            .FirstOrDefault(each => chosen.CountMissingOf(each) > 0 && each.LastIndex > reached) is { } fresher)
        {
            throw new OfflineException(
                $"nothing was changed: {TerminalText.Printable(fresher.Title)} has later writes, which may have been acknowledged",
                $"if that member can repair itself, start it first. To lose those writes, add --{RestoreFlags.DiscardLater}");
        }
        if (archive is null && fencing != Fencing.None && RecoveryText.IsFenced(source.Directory))
        {
            throw new OfflineException(
                "nothing was changed: this cluster is fenced, so the recovered one would take writes beside the cluster that replaced it",
                $"to rescue this data as a separate cluster, add --{Copy}. If the other one is lost too, add --{RestoreFlags.NoFence}");
        }
    }

    private static async Task WaitUntilStoppedAsync(Invocation invocation, SurvivorSet survivors)
    {
        var reminder = new Reminder(TimeProvider.System);
        while (survivors.Places.FirstOrDefault(IsRunning) is { Data: var running })
        {
            if (reminder.IsDue(running))
            {
                invocation.Terminal.Error.WriteLine($"waiting until the member in {running} has stopped");
                invocation.Terminal.Error.Flush();
            }
            await Task.Delay(s_pause, invocation.Interrupted);
        }

        static bool IsRunning(Place place) => SurvivorDirectory.IsRunning(Invocation.Files, place.Data);
    }

    private static async Task UndoInterruptionsAsync(Invocation invocation, SurvivorSet survivors)
    {
        foreach (Place place in survivors.Places.Where(static place => MemberReplacement.IsInterrupted(Invocation.Files, place.Data)))
        {
            await ConfirmAsync(invocation, $"A recovery or restore in {place.Data} was interrupted. Put its old data back first?");
            MemberReplacement.UndoInterruption(Invocation.Files, place.Data, place.Wal);
        }
    }

    private static void Survey(Invocation invocation, SurvivorSet survivors)
    {
        using (var progress = new ProgressLine(invocation.Terminal, TimeProvider.System))
        {
            progress.Show(static () => "checking the survivors' files");
            survivors.ReadDirectories(invocation.Interrupted);
        }
        foreach (SurvivorDirectory damaged in survivors.Directories.Where(static each => each.Damage is not null))
        {
            string outcome = damaged.Survivor is null ? "is left out, and may have had later writes" : "cannot be recovered";
            invocation.Terminal.Error.WriteLine($"warning: {damaged.DataDirectory} {outcome}: {damaged.Damage}");
        }
        invocation.Terminal.Error.Flush();
        if (survivors.Directories.All(static each => each.Survivor is null))
        {
            throw new OfflineException(
                "no directory here has a log that can be read",
                "run this on another survivor, or restore a backup. "
                + "A database alone: etcdutl restore DATA-DIR/member/snap/db --skip-hash-check");
        }
        if (!invocation.Flags.IsOn(RestoreFlags.DiscardLater)
            && survivors.Directories.FirstOrDefault(static each => each.Survivor is null) is { } unread)
        {
            string revision = OldDatabase.ReadRevision(Invocation.Files, unread.Database) is { } last ? $"; it has revision {last}" : "";
            throw new OfflineException(
                $"nothing was changed: {unread.DataDirectory} may have later writes than the others, and its log cannot be read{revision}",
                ShellLine.Of($"to go on without it, add --{RestoreFlags.DiscardLater}. If it is the newest, use its database instead: "
                + $"etcdutl restore {unread.Database:path} --skip-hash-check --ignore-log"));
        }
    }

    private static OfflineException Elsewhere(Survivor chosen, IReadOnlyList<Survivor> all)
    {
        string title = TerminalText.Printable(chosen.Title);
        bool isTie = all.Any(each =>
            each != chosen && !each.IsDamaged && (each.LastTerm, each.LastIndex) == (chosen.LastTerm, chosen.LastIndex));
        return new OfflineException(
            isTie ? $"{title} has the freshest log, and the lowest ID among its equals; nothing was changed here"
                : $"{title} has the freshest log; nothing was changed here",
            "with that member's settings (add its --config-file, --env-file or --data-dir, unless etcd.service has them), "
            + ShellLine.Of($"on its machine run: etcdutl recover {all.Where(each => each != chosen).Select(SurvivorSummary.Write)}"));
    }

    /// <summary>The member keeps its id, because its certificates may carry it.</summary>
    private static StoredMember ChooseSelf(SurvivorSet survivors, SurvivorDirectory source, Place target)
    {
        RestoredMember? own = survivors.Own;
        Survivor? resident = survivors.Directories.FirstOrDefault(each => each.DataDirectory == target.Data)?.Survivor;
        // "default" is also what a command without settings has.
        string? name = own?.Name is "default" ? null : own?.Name;
        StoredMember? known = resident is not null ? source.Members.FirstOrDefault(member => member.Id == resident.MemberId)
            : source.Members.FirstOrDefault(member => name is null ? member.Id == source.Survivor!.MemberId : member.Name == name);
        name ??= known is { IsStarted: true } ? known.Name : own?.Name;
        IReadOnlyList<string>? urls = (own is null ? null : MemberChoice.UrlsOf(own)) ?? known?.PeerUrls;
        if (name is null || urls is null)
        {
            throw new OfflineException(
                $"the cluster does not know the name and the peer URLs of the member in {target.Data}",
                "name its settings with --config-file, "
                    + ShellLine.Of($"or add --data-dir {target.Data} --name NAME --initial-advertise-peer-urls URL"));
        }
        ulong id = known?.Id ?? ClusterIdentity.AddedMemberId(urls, TimeProvider.System.GetUtcNow());
        return new StoredMember(id) { Name = name, PeerUrls = urls };
    }

    private static async Task ConfirmAsync(Invocation invocation, string question)
    {
        if (invocation.Flags.IsOn(Yes))
            return;
        Terminal terminal = invocation.Terminal;
        terminal.Out.Flush();
        if (!terminal.IsInputTyped())
            throw new OfflineException($"nothing was changed, because there is no terminal to ask: {question}", "to agree, add --yes");
        terminal.Error.Write($"{question} Type yes to go on: ");
        terminal.Error.Flush();
        string answer = await Task.Run(() => ReadLine(terminal.In)).WaitAsync(invocation.Interrupted);
        if (answer.Trim().ToUpperInvariant() is not ("YES" or "Y"))
            throw new OfflineException("nothing was changed");
    }

    // Byte by byte: a buffer would take the answer to the next question.
    private static string ReadLine(Stream input)
    {
        var line = new System.Text.StringBuilder();
        while (input.ReadByte() is >= 0 and not '\n' and var next)
            line.Append((char)next);
        return line.ToString();
    }

    private static async Task<RestoreReport> ReplaceAsync(
        Invocation invocation, SurvivorSet survivors, Survivor chosen, RestoreJobRequest request)
    {
        try
        {
            FinishedRestore finished = await FinishedRestore.RunAsync(invocation, request, survivors.Keys, survivors.Own?.Unit);
            (RestoreReport report, _, IReadOnlyList<string> asides) = finished;

            ByteWriter output = invocation.Terminal.Out;
            string wal = request.WalDirectory.Length > 0 ? $", log in {request.WalDirectory}" : "";
            string origin = report.Data.Plan is null ? "" : ", from the archive";
            output.WriteLine($"Recovered revision {report.Data.Content.Revision}, at index {report.Data.Index}{origin}");
            output.WriteLine($"  member    {TerminalText.Printable(request.Members.OwnName)} ({report.MemberId:x})");
            output.WriteLine($"  cluster   {report.ClusterId:x}, which rejects the members of {chosen.ClusterId:x}");
            output.WriteLine($"  data      {request.DataDirectory}{wal}");
            output.WriteLine($"  old data  {(asides.Count > 0 ? string.Join(", ", asides) : "none")}");
            if (finished.Fenced.Count > 0)
                output.WriteLine($"  fence     set for timeline {string.Join(", ", finished.Fenced)}");
            if (survivors.Keys.Current is { } key)
                output.WriteLine($"  encrypted for {key.Envelope.KeyNames}; the member needs that key in --encryption-key");
            foreach (string line in ContentText.Of(report.Data))
                output.WriteLine(TerminalText.Printable(line));
            return report;
        }
        catch (IOException problem)
        {
            throw UntouchedData.Explain("recover", problem, "a copy of the database");
        }
    }
}
