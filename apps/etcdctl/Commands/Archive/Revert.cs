using System.Text.RegularExpressions;
using Etcd.Archive;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcdctl.Cli;
using static Etcdctl.Commands.Archive.RevertCommand;

namespace Etcdctl.Commands.Archive;

/// <summary>One run of <c>archive revert</c>: compares the past with the cluster, and shows the difference or writes it.</summary>
/// <param name="since">The revision of <c>--unchanged-since</c>.</param>
internal sealed class Revert(Invocation invocation, EtcdClient client, ProgressLine progress, KeyRange range, Regex? match, long? since)
{
    private const string PreviewAgain =
        $"run the command without --{Yes} and --{Since}: it shows the present difference, and prints a new command";

    private readonly bool _isApplied = invocation.Flags.IsOn(Yes), _regrants = invocation.Flags.IsOn(Regrant);
    private readonly bool _isOnlyMissing = invocation.Flags.IsOn(OnlyMissing), _isUndo = invocation.Flags.IsChanged(Undo);
    private readonly CancellationToken _interrupted = invocation.Interrupted;

    /// <summary>It reads within the range, so a user needs no other permission.</summary>
    public Task<ResponseHeader> AskAsync() => AskAsync(since);

    public async Task RunAsync(IPast past)
    {
        long seen = since ?? (await AskAsync()).Revision;
        progress.Print($"{(_isUndo ? "Undo" : "Back to")} {past.Description}, from revision {seen}:");
        bool showsValues = invocation.Flags.IsChanged("diff") ? invocation.Flags.IsOn("diff") : _isUndo && !_isApplied;
        var report = new RevertReport(progress, _isApplied, showsValues, keepsKeys: invocation.WritesJson);
        try
        {
            await RevertAsync(past, seen, report);
            if (_isApplied)
                await ReportLaterChangesAsync(past, seen, report);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted))
        {
            // Going on would bring back the keys that were deleted on purpose after that revision.
            string cause = past is StoredPast ? $"revision {past.Revision} was compacted meanwhile"
                : $"revision {seen} was compacted meanwhile, so later changes of the other keys are unknown";
            throw new ArchiveException(ArchiveError.Rejected, $"{cause}; stopped after {report.Summary}", PreviewAgain, problem);
        }
        catch (Exception problem) when (_isApplied && problem is EtcdClientException or OperationCanceledException)
        {
            bool isDenied = problem is EtcdClientException failure && failure.Is(EtcdError.PermissionDenied);
            progress.Warn($"stopped after {report.Summary}{(isDenied ? "" : "; run the same command again for the rest")}");
            throw;
        }
        progress.Hide();
        if (_isApplied && report[Outcome.Reverted] > 0)
            await new ArchiveWait(invocation, client).RunAsync("would undo this revert");
        Finish(past, seen, report);
    }

    private void Finish(IPast past, long seen, RevertReport report)
    {
        progress.Print(report.Summary);
        if (report[Outcome.LeaseEnded] > 0)
        {
            progress.Print(_regrants ? "A lease can be granted again only if the archive has it."
                : $"With --{Regrant}, keys whose lease has ended come back, too, for that lease's time to live.");
        }
        if (report[Outcome.Overwritten] > 0)
            progress.Print($"To undo the later changes too, use --rev={past.Revision - 1} in place of --{Undo}.");
        if (_isApplied && report[Outcome.LeaseEnded] + report[Outcome.Overwritten] > 0)
            invocation.End(CommandOutcome.Incomplete());
        if (!_isApplied && report[Outcome.Reverted] > 0)
            progress.Print($"Nothing was written. To apply exactly this:\n  {CommandToApply(past, seen)}");
        invocation.Report(json => report.WriteTo(json)
            .Member("timeline", past.Timeline).Member("revision", past.Revision).Member("unchangedSince", seen));
        long left = report[Outcome.ChangedMeanwhile] + report[Outcome.TooLarge];
        if (left > 0 && _isApplied)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"{Plural.Of(left, "key")} could not be put back; see the lines that begin with \"skip\"",
                $"run the command without --{Yes} and --{Since} to see what still differs");
        }
    }

    private async Task<ResponseHeader> AskAsync(long? revision)
    {
        try
        {
            var request = new RangeRequest { Key = range.Key, CountOnly = true, Revision = revision ?? 0 };
            return (await RateLimits.WaitOutAsync(() => client.Kv.RangeAsync(request, _interrupted), _interrupted)).Header;
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.Compacted) || problem.Is(EtcdError.FutureRevision))
        {
            string cause = problem.Is(EtcdError.Compacted) ? "has been compacted" : "is in the future";
            throw new ArchiveException(
                ArchiveError.Rejected, $"revision {revision} of --{Since} {cause}, so the keys that changed after it are unknown",
                PreviewAgain, problem);
        }
    }

    private IAsyncEnumerable<KeyDifference> Compare(Difference difference, IPast past) =>
        (_isUndo ? difference.FindToUndoAsync(past.ReadAsync(), _interrupted) : difference.FindAsync(past.ReadAsync(), _interrupted))
            .Where(IsChosen);

    private async Task RevertAsync(IPast past, long seen, RevertReport report)
    {
        var difference = new Difference(new RangePages(client.Kv, seen, followsCompaction: false), range);
        var leases = new PastLeases(client.Lease);
        var writer = new RevertWriter(client.Kv, report);
        progress.Show(() => $"compared {difference.Compared} keys: {report.Summary}");
        await foreach (KeyDifference each in Compare(difference, past))
        {
            _interrupted.ThrowIfCancellationRequested();
            bool lacksLease = each.Past is { Lease: not 0 and var lease } && !await leases.IsAliveAsync(lease, _interrupted);
            long? grantSeconds = lacksLease && _regrants ? past.GrantedSecondsOf(each.Past!.Lease) : null;
            Outcome outcome = each.SeenRevision > seen ? Outcome.ChangedMeanwhile
                : each.IsOverwritten ? Outcome.Overwritten
                : lacksLease && grantSeconds is null ? Outcome.LeaseEnded
                : Outcome.Reverted;
            if (outcome != Outcome.Reverted || !_isApplied)
            {
                report.Add(each, outcome);
                continue;
            }
            if (grantSeconds is { } seconds)
                await leases.GrantAgainAsync(each.Past!.Lease, seconds, _interrupted);
            await writer.AddAsync(each, _interrupted);
        }
        await writer.FlushAsync(_interrupted);
        // A mistyped key or revision must not look like a success.
        if (_isUndo && difference.Undone == 0)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"revision {past.Revision} has changed none of these keys, or has left their values as they were",
                "`etcdctl history` prints the command for each change");
        }
    }

    /// <summary>Keys that still differ and were not skipped: they have changed after the revision that was compared.</summary>
    private async Task ReportLaterChangesAsync(IPast past, long seen, RevertReport report)
    {
        long newest = (await AskAsync(revision: null)).Revision;
        if (newest == seen)
            return;
        var difference = new Difference(new RangePages(client.Kv, newest, followsCompaction: true), range);
        progress.Show(() => $"compared {difference.Compared} keys again, for later changes");
        await foreach (KeyDifference each in Compare(difference, past))
        {
            if (!report.HasSkipped(each.Key))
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
    private string CommandToApply(IPast past, long seen)
    {
        string[] replaced = [.. MomentFlags.Names, Undo, Since, Yes, "diff"];
        string[] words =
        [
            .. invocation.Arguments.Select(static url => ShellLine.Of($"{url}")),
            .. RepeatedFlags.Of(invocation, flag => !replaced.Contains(flag.Name)),
            .. past.Timeline is { } timeline ? [$"--timeline={timeline}"] : (string[])[],
        ];
        return ShellLine.Of($"etcdctl archive revert {words:ready} --{(_isUndo ? Undo : "rev")}={past.Revision} --{Since}={seen} --{Yes}");
    }
}
