using System.Text.RegularExpressions;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcdctl.Cli;
using Etcdctl.Globals;
using Etcdutl.Archive;

namespace Etcdctl.Commands.Archive;

/// <summary><c>archive revert</c> (docs/adr/0046-revert-by-compare-and-swap.md).</summary>
internal sealed class RevertCommand(Invocation invocation, EtcdClient client, OpenArchive archive, KeyRange range, Regex? match)
{
    private const string Since = "unchanged-since", Regrant = "regrant-leases", Yes = "yes", AllKeys = "all-keys";
    private const string OnlyMissing = "only-missing";

    /// <summary>An idle cluster writes to its archive every ten seconds.</summary>
    private const int MostSecondsBehind = 12;

    private readonly bool _isApplied = invocation.Flags.IsOn(Yes), _regrants = invocation.Flags.IsOn(Regrant);
    private readonly bool _isOnlyMissing = invocation.Flags.IsOn(OnlyMissing);
    private readonly CancellationToken _interrupted = invocation.Interrupted;

    public static Command Create() => new Command
    {
        Use = "revert <url> --prefix P (--rev N | --at TIME)",
        Short = "Puts the keys below a prefix back as they were, in the running cluster",
        CleansUp = true,
        Run = static invocation => Etcdutl.Program.RunInAsync(invocation, () => RunAsync(invocation)),
    }.With(
    [
        .. MomentFlags.All(),
        Flag.Text("prefix", "", "Revert the keys that begin with this"),
        Flag.Bool(AllKeys, value: false, "Revert all keys, instead of those below --prefix"),
        Flag.Text("match", "", "Of those, only keys in which this regular expression finds a match"),
        Flag.Bool(OnlyMissing, value: false, "Only bring back keys that are gone; change and delete none"),
        Flag.Bool(Yes, value: false, "Write the changes; without it they are only shown"),
        Flag.Number(Since, 0, "Skip keys that have changed after this revision (default: the revision when the comparison begins)"),
        Flag.Bool(Regrant, value: false, "Grant leases that have ended again, instead of skipping their keys"),
        ScratchFolder.Flag("$TMPDIR"),
        KeyFlag.Create(),
        OpenArchive.PlainFlag(),
    ]);

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        MomentFlags.RequireArguments(invocation, 1, "etcdctl archive revert URL --prefix P (--rev N | --at TIME)");
        RecoveryTarget moment = MomentFlags.Read(invocation);
        if (moment is { Revision: null, Time: null })
            throw Invocation.BadArguments("name the moment to go back to, with --rev N or --at TIME");
        // An empty prefix is what a script's unset variable gives.
        if (flags.Text("prefix").Length > 0 == flags.IsOn(AllKeys))
            throw Invocation.BadArguments($"name the keys, either with a --prefix that is not empty or with --{AllKeys}");
        invocation.RequireSimpleOrJson();
        long? since = MomentFlags.Positive(flags, Since, long.MaxValue);
        Regex? match = ReadMatch(flags);
        EtcdClient client = await invocation.ConnectAsync();
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        await new RevertCommand(invocation, client, archive, KeyRange.Prefix(KvRequests.Bytes(flags.Text("prefix"))), match)
            .RunAsync(moment, since);
    }

    private static Regex? ReadMatch(FlagSet flags)
    {
        try
        {
            return !flags.IsChanged("match") ? null
                : flags.Text("match") is { Length: > 0 } pattern ? new Regex(pattern, RegexOptions.None, TimeSpan.FromSeconds(10))
                : throw Invocation.BadArguments("--match is empty");
        }
        catch (ArgumentException problem)
        {
            throw Invocation.BadArguments($"--match: {problem.Message}");
        }
    }

    private async Task RunAsync(RecoveryTarget moment, long? since)
    {
        RecoveryPlan plan = await new RecoveryPlanner(archive.Store, await WaitForAsync(moment, since)).PlanAsync(moment, _interrupted);
        using var scratch = new ScratchFolder(invocation);
        using ReplayedState past = await scratch.ExplainAsync(archive.ReplayAsync(plan, scratch.Database));
        long newest = (await AskAsync(since)).Revision, seen = since ?? newest;
        archive.Progress.Print($"Back to {archive.Describe(plan, past.Kv.CurrentRevision)}, from revision {seen}:");
        var report = new RevertReport(archive.Progress, _isApplied, keepsKeys: invocation.WritesJson);
        try
        {
            await RevertAsync(past, seen, report);
            if (_isApplied)
                await ReportLaterChangesAsync(past, seen, report);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted))
        {
            // Going on would bring back the keys that were deleted on purpose after that revision.
            throw new ArchiveException(
                ArchiveError.Rejected,
                $"revision {seen} was compacted meanwhile, so later changes of the other keys are unknown; stopped after {report.Summary}",
                $"run the command without --{Yes} and --{Since}: it shows the present difference, and prints a new command", problem);
        }
        catch (Exception problem) when (_isApplied && problem is EtcdClientException or OperationCanceledException)
        {
            archive.Progress.Warn($"stopped after {report.Summary}; run the same command again for the rest");
            throw;
        }
        archive.Progress.Hide();
        if (_isApplied && report[Outcome.Reverted] > 0)
            await new ArchiveWait(invocation, client).RunAsync("would undo this revert");
        archive.Progress.Print(report.Summary);
        if (report[Outcome.LeaseEnded] > 0 && !_regrants)
        {
            archive.Progress.Print($"With --{Regrant}, keys whose lease has ended come back, too, for that lease's time to live.");
            invocation.End(_isApplied ? CommandOutcome.Incomplete() : CommandOutcome.Done);
        }
        if (!_isApplied && report[Outcome.Reverted] > 0)
            archive.Progress.Print($"Nothing was written. To apply exactly this:\n  {CommandToApply(plan, past.Kv.CurrentRevision, seen)}");
        invocation.Report(json => report.WriteTo(json)
            .Member("timeline", plan.Timeline.Name.Number).Member("revision", past.Kv.CurrentRevision).Member("unchangedSince", seen));
        long left = report[Outcome.ChangedMeanwhile] + report[Outcome.TooLarge];
        if (left > 0 && _isApplied)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"{Plural.Of(left, "key")} could not be put back; see the lines that begin with \"skip\"",
                $"run the command without --{Yes} and --{Since} to see what still differs");
        }
    }

    /// <summary>Waits briefly for a moment that the cluster has passed and the archive has not reached yet.</summary>
    /// <returns>As <see cref="OwnTimelines"/>.</returns>
    private async Task<Timeline[]> WaitForAsync(RecoveryTarget moment, long? since)
    {
        for (int seconds = 0; ; seconds++)
        {
            ResponseHeader cluster = await AskAsync(since);
            Timeline[] timelines = OwnTimelines(cluster);
            Mark end = timelines[^1].Head.Mark;
            bool isOnItsWay = (moment.Revision > end.Revision && moment.Revision <= cluster.Revision)
                || (moment.Time > end.Time && moment.Time <= TimeProvider.System.GetUtcNow());
            if (!isOnItsWay || seconds == MostSecondsBehind)
                return timelines;
            archive.Progress.Show(static () => "waiting for the archive to reach that moment");
            await Task.Delay(TimeSpan.FromSeconds(1), _interrupted);
            await archive.ReadTimelinesAsync();
        }
    }

    /// <summary>It reads within the prefix, so a user needs no other permission.</summary>
    private async Task<ResponseHeader> AskAsync(long? since)
    {
        try
        {
            var request = new RangeRequest { Key = range.Key, CountOnly = true, Revision = since ?? 0 };
            return (await RateLimits.WaitOutAsync(() => client.Kv.RangeAsync(request, _interrupted), _interrupted)).Header;
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted) || problem.Is(EtcdError.FutureRevision))
        {
            string cause = problem.Is(EtcdError.Compacted) ? "has been compacted" : "is in the future";
            throw new ArchiveException(
                ArchiveError.Rejected, $"revision {since} of --{Since} {cause}, so the keys that changed after it are unknown",
                $"run the command without --{Yes} and --{Since}: it shows the present difference, and prints a new command", problem);
        }
    }

    /// <returns>The cluster's own timeline, and those before it.</returns>
    private Timeline[] OwnTimelines(ResponseHeader cluster)
    {
        const string Fix = "use the URL that `etcdctl archive status` shows. A restored cluster begins its timeline within a minute";
        Timeline own = archive.Timelines.LastOrDefault(each => each.Name.ClusterId == cluster.ClusterId) ?? throw new ArchiveException(
            ArchiveError.Rejected,
            $"{archive.Store.Url} is the archive of cluster {archive.Timelines[^1].Name.ClusterId:x}, "
            + $"and this is cluster {cluster.ClusterId:x}",
            Fix);
        // Equal peer URLs and tokens give equal ids.
        if (own.Head.Mark.Revision > cluster.Revision)
        {
            throw new ArchiveException(
                ArchiveError.Rejected,
                $"{archive.Store.Url} is the archive of another cluster with the same id: "
                + $"it has reached revision {own.Head.Mark.Revision}, and this one only {cluster.Revision}",
                "check --endpoints; if this cluster has lost its data, use `etcdutl restore`");
        }
        return [.. archive.Timelines.Where(each => each.Name.Number <= own.Name.Number)];
    }

    private async Task RevertAsync(ReplayedState past, long seen, RevertReport report)
    {
        var difference = new Difference(client.Kv, range, seen, followsCompaction: false);
        var leases = new PastLeases(client.Lease, past.Leases);
        var writer = new RevertWriter(client.Kv, report);
        archive.Progress.Show(() => $"compared {difference.Compared} keys: {report.Summary}");
        await foreach (KeyDifference each in difference.FindAsync(PastKeys.Read(past.Kv, range), _interrupted))
        {
            _interrupted.ThrowIfCancellationRequested();
            if (!IsChosen(each))
                continue;
            bool lacksLease = each.Past is { Lease: not 0 and var lease } && !await leases.IsAliveAsync(lease, _interrupted);
            Outcome outcome = each.SeenRevision > seen ? Outcome.ChangedMeanwhile
                : lacksLease && !_regrants ? Outcome.LeaseEnded
                : Outcome.Reverted;
            if (outcome != Outcome.Reverted || !_isApplied)
            {
                report.Add(each, outcome);
                continue;
            }
            if (lacksLease)
                await leases.GrantAgainAsync(each.Past!.Lease, _interrupted);
            await writer.AddAsync(each, _interrupted);
        }
        await writer.FlushAsync(_interrupted);
    }

    /// <summary>Keys that still differ and were not skipped: they have changed after the revision that was compared.</summary>
    private async Task ReportLaterChangesAsync(ReplayedState past, long seen, RevertReport report)
    {
        long newest = (await AskAsync(since: null)).Revision;
        if (newest == seen)
            return;
        var difference = new Difference(client.Kv, range, newest, followsCompaction: true);
        archive.Progress.Show(() => $"compared {difference.Compared} keys again, for later changes");
        await foreach (KeyDifference each in difference.FindAsync(PastKeys.Read(past.Kv, range), _interrupted))
        {
            if (IsChosen(each) && !report.HasSkipped(each.Key))
                report.Add(each, Outcome.ChangedMeanwhile);
        }
    }

    private bool IsChosen(KeyDifference difference)
    {
        try
        {
            return (difference.SeenRevision == 0 || !_isOnlyMissing) && match?.IsMatch(GoString.Decode(difference.Key.Span)) != false;
        }
        catch (RegexMatchTimeoutException)
        {
            throw Invocation.BadArguments($"--match takes too long on the key {GoString.Quote(difference.Key.Span)}: simplify it");
        }
    }

    /// <summary>It names both revisions: "10m ago" is another moment by then, and the cluster goes on.</summary>
    private string CommandToApply(RecoveryPlan plan, long revision, long seen)
    {
        string[] replaced = [.. MomentFlags.Names, Since, Yes, "password", "auth-jwt-token"];
        IEnumerable<string> flags = invocation.Flags.All
            .Where(flag => flag.IsChanged && !replaced.Contains(flag.Name) && !EnvironmentSets(flag))
            .Select(static flag => flag switch
            {
                { Kind: FlagKind.Bool, Value: "true" } => $"--{flag.Name}",
                // Without its password, which is asked for.
                { Name: "user" } => ShellLine.Of($"--user={flag.Value.Split(':')[0]}"),
                { Kind: FlagKind.List } => ShellLine.Of($"--{flag.Name}={string.Join(',', flag.Values)}"),
                _ => ShellLine.Of($"--{flag.Name}={flag.Value}"),
            });
        return ShellLine.Of($"etcdctl archive revert {archive.Store.Url} {flags:ready} "
            + $"--timeline={plan.Timeline.Name.Number} --rev={revision} --{Since}={seen} --{Yes}");
    }

    private bool EnvironmentSets(Flag flag) => invocation.Command.GlobalFlags().Find(flag.Name) is not null
        && invocation.Terminal.Environment.GetValueOrDefault(EnvironmentFlags.VariableOf(flag)) == flag.Values[0];
}
