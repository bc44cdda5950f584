using Etcd.Doctor.Facts;

namespace Etcd.Console.Live;

/// <summary>Turns counters into what happens per second, from two looks.</summary>
internal sealed class ClusterRates
{
    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1), s_pause = TimeSpan.FromSeconds(10);

    // Answers of each member of the last minute, one every ten seconds.
    private readonly Dictionary<ulong, Queue<(DateTimeOffset At, MetricSamples Metrics)>> _earlier = [];
    private readonly Dictionary<ulong, (DateTimeOffset At, MetricSamples Metrics, double Requests)> _last = [];

    /// <summary>Requests per second that a member answered between the last two looks.</summary>
    public double RequestsOf(ulong memberId) => _last.GetValueOrDefault(memberId).Requests;

    /// <summary>The same facts, with disks judged by the last minute instead of by the whole life of the member.</summary>
    public ClusterFacts Measure(ClusterFacts facts, out HistoryPoint point)
    {
        foreach (ulong gone in _last.Keys.Except(facts.Answering.Select(static member => member.Id)).ToArray())
        {
            _last.Remove(gone);
            _earlier.Remove(gone);
        }
        double? latency = null;
        foreach (MemberFacts member in facts.Answering)
        {
            if (_last.TryGetValue(member.Id, out var before) && !ReferenceEquals(before.Metrics, member.Metrics))
            {
                double seconds = Math.Max(0.1, (facts.AskedAt - before.At).TotalSeconds);
                _last[member.Id] = (facts.AskedAt, member.Metrics, Answered(before.Metrics, member.Metrics) / seconds);
                latency = Max(latency, member.Metrics.Quantile("etcd_server_request_duration_seconds", 0.99, before.Metrics));
            }
            else if (before.Metrics is null)
            {
                _last[member.Id] = (facts.AskedAt, member.Metrics, 0);
            }
        }
        ClusterFacts measured = facts with { Members = [.. facts.Members.Select(member => member.Answers ? member with { Earlier = EarlierOf(member, facts.AskedAt) } : member)] };
        double? syncs = measured.Answering.Select(static member => member.SlowestSyncs).Aggregate((double?)null, Max);
        point = new HistoryPoint(facts.AskedAt, _last.Values.Sum(static one => one.Requests), latency, syncs);
        return measured;
    }

    private static double Answered(MetricSamples before, MetricSamples after)
    {
        // Neither counter has everything: the first lacks our JSON gateway, and older members lack the second.
        return Math.Max(Grown("grpc_server_handled_total"), Grown("etcd_server_request_duration_seconds_count"));

        // Less than before: the member has been restarted.
        double Grown(string name) => Math.Max(0, after.Sum(name) - before.Sum(name));
    }

    private static double? Max(double? left, double? right) => left is null || right > left ? right : left;

    private MetricSamples EarlierOf(MemberFacts member, DateTimeOffset now)
    {
        if (!_earlier.TryGetValue(member.Id, out var answers))
            _earlier.Add(member.Id, answers = new Queue<(DateTimeOffset, MetricSamples)>());
        while (answers.Count > 1 && now - answers.Peek().At > s_minute)
            answers.Dequeue();
        MetricSamples oldest = answers.Count > 0 ? answers.Peek().Metrics : member.Metrics;
        if (answers.Count == 0 || now - answers.Last().At >= s_pause)
            answers.Enqueue((now, member.Metrics));
        return oldest;
    }
}

/// <summary>The cluster in one second.</summary>
/// <param name="Requests">Answered by all members, per second.</param>
/// <param name="Latency">The time that one request in a hundred took at least, in seconds, on the slowest member; null if there was none.</param>
/// <param name="Sync">The same of the syncs of the log, in the minute before.</param>
internal readonly record struct HistoryPoint(DateTimeOffset At, double Requests, double? Latency, double? Sync);
