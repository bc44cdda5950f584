namespace Etcd.Audit.Reading;

/// <summary>What a verification has to say, in bounded memory.</summary>
internal sealed class Findings
{
    private const int MostProblems = 1000, MostRanges = 100_000;

    private readonly List<string> _problems = [];
    private readonly Dictionary<Doubt, List<LineRange>> _unverified = [];

    public IReadOnlyList<string> Problems => _problems;

    public List<string> Notes { get; } = [];

    public IEnumerable<UnverifiedLines> Unverified => _unverified
        .SelectMany(static each => each.Value.Select(lines => new UnverifiedLines(lines, each.Key)))
        .OrderBy(static each => each.Lines.First.Ordinal);

    public void Problem(string problem)
    {
        if (_problems.Count < MostProblems)
            _problems.Add(problem);
    }

    public void CannotVerify(LineRange lines, Doubt why)
    {
        if (!_unverified.TryGetValue(why, out List<LineRange>? ranges))
            _unverified[why] = ranges = [];
        if (ranges.Count < MostRanges)
            lines.AddTo(ranges);
        else
            Problem($"{lines}: too many places cannot be verified to list them");
    }
}
