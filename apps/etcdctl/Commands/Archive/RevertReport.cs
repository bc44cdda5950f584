using Etcd.Cli;
using Etcdctl.Commands.History;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

internal enum Outcome
{
    /// <summary>Or would be, without <c>--yes</c>.</summary>
    Reverted,
    ChangedMeanwhile,

    /// <summary>Written again after the change that is undone.</summary>
    Overwritten,
    LeaseEnded,
    TooLarge,
}

/// <summary>Prints a line for each key, and counts them.</summary>
/// <param name="showsValues">Only if that was asked for, because values are often secrets.</param>
/// <param name="keepsKeys">Keeps the keys for <see cref="WriteTo"/> instead of printing them.</param>
internal sealed class RevertReport(ProgressLine output, bool isApplied, bool showsValues, bool keepsKeys)
{
    private readonly long[] _outcomes = new long[Enum.GetValues<Outcome>().Length];
    private readonly HashSet<ByteString> _skipped = [];
    private readonly List<(string Base64, string Action, string? Reason, string? Value, string? PresentValue)> _keys = [];
    private long _created, _changed, _deleted;

    public long this[Outcome outcome] => _outcomes[(int)outcome];

    public string Summary
    {
        get
        {
            long skipped = _outcomes.Sum() - this[Outcome.Reverted];
            return (isApplied ? $"{_created} created, {_changed} changed, {_deleted} deleted"
                : $"{_created} to create, {_changed} to change, {_deleted} to delete") + (skipped > 0 ? $", {skipped} skipped" : "");
        }
    }

    public bool HasSkipped(ByteString key) => _skipped.Contains(key);

    public void Add(KeyDifference difference, Outcome outcome)
    {
        if (outcome != Outcome.Reverted)
            _skipped.Add(ByteString.CopyFrom(difference.Key.Span));
        _outcomes[(int)outcome]++;
        (string action, string? reason) = outcome switch
        {
            Outcome.ChangedMeanwhile => ("skip", "it has changed meanwhile"),
            Outcome.Overwritten => ("skip", "a later change has replaced this one"),
            Outcome.LeaseEnded => ("skip", $"its lease {difference.Past!.Lease:x} has ended"),
            Outcome.TooLarge => ("skip", "with its comparison it exceeds the cluster's --max-request-bytes"),
            _ when difference.Past is null => (Count(ref _deleted, "delete"), null),
            _ when difference.SeenRevision == 0 => (Count(ref _created, "create"), null),
            _ => (Count(ref _changed, "change"), null),
        };
        KeyDifference? shown = showsValues && outcome == Outcome.Reverted ? difference : null;
        if (keepsKeys)
        {
            _keys.Add((difference.Key.ToBase64(), action, reason, shown?.Past?.Value.ToBase64(), shown?.Present?.Value.ToBase64()));
            return;
        }
        output.Print($"{action,-8}{ChangeText.Key(difference.Key)}{(reason is null ? "" : $" ({reason})")}");
        foreach (string line in ChangeText.Difference(shown?.Present, shown?.Past))
            output.Print($"    {line}");
    }

    public JsonResult WriteTo(JsonResult json) => json.Member("changed", isApplied && this[Outcome.Reverted] > 0)
        .Objects("keys", _keys, key =>
        {
            json.Member("key", key.Base64).Member("action", key.Action).Member("reason", key.Reason);
            if (showsValues)
                json.Member("value", key.Value).Member("presentValue", key.PresentValue);
        });

    private static string Count(ref long counter, string action)
    {
        counter++;
        return action;
    }
}
