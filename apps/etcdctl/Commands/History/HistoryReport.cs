using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Restoring;
using Etcdctl.Cli;
using Cause = Etcd.Protocol.History.ChangeAuthor.Types.Cause;

namespace Etcdctl.Commands.History;

/// <summary>Prints a history as it arrives, or keeps it for the JSON. It always says where what is known ends.</summary>
/// <param name="undoCommand">Without the revision at its end.</param>
internal sealed class HistoryReport(Invocation invocation, HistoryRequest request, ProgressLine output, string undoCommand)
{
    private const int MostPrintedKeys = 20;

    private readonly LocalTime _time = new(invocation.Terminal);
    private readonly List<(RevisionChanges Changes, string? Undo)> _kept = [];
    private readonly List<HistoryGap> _gaps = [];
    private long _revisions, _nextRevision;
    private bool _hasDoubtfulUser, _endsWithChange;

    public async Task AddAsync(IAsyncEnumerable<HistoryResponse> responses)
    {
        await foreach (HistoryResponse response in responses)
        {
            if (response.Progress is { } progress)
            {
                HistoryCommand.Show(output, progress, _time);
                continue;
            }
            output.Hide();
            foreach (RevisionChanges changes in response.Changes)
                Add(changes);
            if (response.Gap is { } gap)
                Add(gap);
            if (response.Warning.Length > 0)
                invocation.End(CommandOutcome.Incomplete($"some times and users are unknown: {response.Warning}"));
            _nextRevision = response.NextRevision;
            invocation.Terminal.Out.Flush();
        }
    }

    public void Finish()
    {
        string earlier = _revisions + _gaps.Count > 0 ? "earlier " : "";
        if (_revisions == 0 && request.RangeEnd.IsEmpty)
            Print("For the keys that begin with this name, add --prefix.");
        if (_hasDoubtfulUser)
            Print("Where a user is unknown, the requests of several fit. --replay finds out which of them made the change.");
        if (_nextRevision > 0)
            Print($"There may be earlier changes: add --rev={_nextRevision}, or raise --limit.");
        else if (_gaps is not [.., { FirstRevision: 0 }])
            Print($"There is no {earlier}change{(request.SinceMillis != 0 ? " since that time" : "")}.");
        else if (_endsWithChange)
            Print($"Nothing else is known up to revision {_gaps[^1].LastRevision}.");
        invocation.Report(json => json
            .Objects("changes", _kept, each => WriteTo(json, each.Changes, each.Undo))
            .Objects("gaps", _gaps, gap => json
                .Member("firstRevision", gap.FirstRevision).Member("lastRevision", gap.LastRevision).Member("reason", gap.Reason))
            .Member("nextRevision", _nextRevision > 0 ? _nextRevision : null));
    }

    private static string ActionOf(Event change) =>
        change.Type == Event.Types.EventType.Delete ? "delete" : change.Kv.Version == 1 ? "create" : "change";

    private static string Describe(ChangeAuthor? author) => author switch
    {
        null => "user unknown",
        { Cause: Cause.LeaseEnded } => "the lease ended",
        { User: "" } => "without a user",
        { Cause: Cause.LeaseRevoked } => $"by {ChangeText.Key(author.User)}, who revoked the lease",
        _ => $"by {ChangeText.Key(author.User)}",
    };

    private void Print(string line)
    {
        if (!invocation.WritesJson)
            output.Print(line);
    }

    private void Add(HistoryGap gap)
    {
        _gaps.Add(gap);
        _endsWithChange = false;
        string revisions = gap.FirstRevision == 0 ? $"up to revision {gap.LastRevision}"
            : $"from revision {gap.FirstRevision} to {gap.LastRevision}";
        Print($"The changes {revisions} are unknown: {gap.Reason}.");
        if (gap.Failed)
            invocation.End(CommandOutcome.Incomplete($"the changes {revisions} could not be read"));
    }

    private void Add(RevisionChanges changes)
    {
        _revisions++;
        _endsWithChange = true;
        _hasDoubtfulUser |= changes is { UnixMillis: not 0, Author: null };
        // A kept version that has a time is in the archive, with the state before it.
        bool isInGap = changes.Kept && (changes.UnixMillis == 0 || (_gaps is [.., var gap] && changes.Revision >= gap.FirstRevision));
        string? undo = isInGap ? null : $"{undoCommand}{changes.Revision}";
        if (invocation.WritesJson)
        {
            _kept.Add((changes, undo));
            return;
        }
        string time = changes.UnixMillis == 0 ? "time unknown"
            : (changes.MayBeEarlier ? "before " : "") + _time.PrintSecond(DateTimeOffset.FromUnixTimeMilliseconds(changes.UnixMillis));
        Print($"revision {changes.Revision}  {time}  {Describe(changes.Author)}{(isInGap ? "  (kept by the compaction)" : "")}");
        foreach (Event change in changes.Events.Take(MostPrintedKeys))
            Print(change, changes.Kept);
        if (Math.Max(changes.Events.Count - MostPrintedKeys, 0) + changes.MoreKeys is > 0 and var more)
            Print($"  and {Plural.Of(more, "more key")}");
        if (undo is not null)
            Print($"  undo: {undo}");
    }

    private void Print(Event change, bool isKept)
    {
        string action = ActionOf(change);
        Print($"  {action,-8}{ChangeText.Key(change.Kv.Key)}{(action == "change" ? $" (version {change.Kv.Version})" : "")}");
        if (request.KeysOnly)
            return;
        if (isKept && action != "create")
            Print("      (the earlier value is unknown)");
        foreach (string line in ChangeText.Difference(change.PrevKv, action == "delete" ? null : change.Kv))
            Print($"    {line}");
    }

    private void WriteTo(JsonResult json, RevisionChanges changes, string? undo) => json
        .Member("revision", changes.Revision)
        .Member("time", changes.UnixMillis == 0 ? null : (DateTimeOffset?)DateTimeOffset.FromUnixTimeMilliseconds(changes.UnixMillis))
        .Member("mayBeEarlier", changes.MayBeEarlier)
        .Member("user", changes.Author?.User)
        .Member("cause", changes.Author?.Cause switch
        {
            Cause.Request => "request",
            Cause.LeaseRevoked => "lease-revoked",
            Cause.LeaseEnded => "lease-ended",
            _ => null,
        })
        .Objects("keys", changes.Events, change =>
        {
            json.Member("key", change.Kv.Key.ToBase64()).Member("action", ActionOf(change)).Member("version", change.Kv.Version);
            if (!request.KeysOnly)
            {
                json.Member("value", change.Type == Event.Types.EventType.Delete ? null : change.Kv.Value.ToBase64())
                    .Member("previousValue", change.PrevKv?.Value.ToBase64());
            }
        })
        .Member("moreKeys", changes.MoreKeys)
        .Member("undo", undo);
}
