using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>A leader that commits later writes for seconds must not keep an earlier call waiting. Without this rule, any timeout would
/// pass as the result of some fault.</summary>
internal sealed class DelayChecker(Findings findings)
{
    private const int LeastWrites = 4;

    private static readonly TimeSpan s_quick = TimeSpan.FromMilliseconds(100), s_gap = TimeSpan.FromMilliseconds(700);

    private readonly List<(ulong Term, TimeSpan Began)> _quickWrites = [];

    /// <summary>For a call whose member led in that term from its start to its end.</summary>
    public void Ended(string method, ulong term, TimeSpan began, TimeSpan now, bool isDone)
    {
        if (method == "KV/Put" && isDone && now - began < s_quick && (_quickWrites is not [.., var last] || began > last.Began + s_gap))
            _quickWrites.Add((term, began));
        bool isBrief = method.StartsWith("Lease/", StringComparison.Ordinal) || method is "KV/Put" or "KV/Range" or "KV/Txn";
        if (isBrief && now - began > s_gap && _quickWrites.Count(write => write.Term == term && write.Began > began) >= LeastWrites)
            findings.Add("call starves", $"the leader of term {term} kept {method} waiting from {began} to {now}");
    }
}
