using Etcd.Cli;
using Etcd.Cli.Text;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

internal enum Outcome
{
    /// <summary>Or would be, without <c>--yes</c>.</summary>
    Reverted,
    ChangedMeanwhile,
    LeaseEnded,
    TooLarge,
}

/// <summary>Prints a line for each key, and counts them. It never prints a value: those are often secrets.</summary>
internal sealed class RevertReport(ProgressLine output, bool isApplied)
{
    private readonly long[] _outcomes = new long[Enum.GetValues<Outcome>().Length];
    private readonly HashSet<ByteString> _skipped = [];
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
        string key = Print(difference.Key);
        output.Print(outcome switch
        {
            Outcome.ChangedMeanwhile => $"skip    {key} (it has changed meanwhile)",
            Outcome.LeaseEnded => $"skip    {key} (its lease {difference.Past!.Lease:x} has ended)",
            Outcome.TooLarge => $"skip    {key} (with its comparison it exceeds the cluster's --max-request-bytes)",
            _ when difference.Past is null => Count(ref _deleted, $"delete  {key}"),
            _ when difference.SeenRevision == 0 => Count(ref _created, $"create  {key}"),
            _ => Count(ref _changed, $"change  {key}"),
        });
    }

    private static string Count(ref long counter, string line)
    {
        counter++;
        return line;
    }

    /// <summary>In quotes if it could be taken for several lines or words, or would command the terminal.</summary>
    private static string Print(ByteString key) =>
        GoString.Quote(key.Span) is var quoted && quoted.AsSpan().ContainsAny('\\', ' ') ? quoted : quoted[1..^1];
}
