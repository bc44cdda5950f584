using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Protocol.Wire;

namespace Etcd.Api.Services;

/// <summary>How long clients wait for what they read; slow reads are logged in etcd's words.</summary>
public sealed class ReadTimes
{
    private readonly Histogram[] _ranges, _rangeRequests, _transactions;
    private readonly TimeSpan _slow;
    private readonly TimeProvider _clock;
    private readonly Logger _log;

    public ReadTimes(MetricRegistry registry, ApiOptions options, TimeProvider clock)
    {
        (_slow, _clock, _log) = (options.SlowRead, clock, options.Log);
        MetricFamily<Histogram> ranges = registry.AddHistogramFamily("etcd_server_range_duration_seconds", "Time to read one range.", Buckets.Exponential(0.0001, 2, 20), "success");
        MetricFamily<Histogram> requests = RequestDurations.In(registry);
        _ranges = [ranges.With("false"), ranges.With("true")];
        _rangeRequests = [requests.With("Range", "false"), requests.With("Range", "true")];
        _transactions = [requests.With("ReadonlyTxn", "false"), requests.With("ReadonlyTxn", "true")];
    }

    /// <summary>A moment, to be given back when the read has ended.</summary>
    public long Now => _clock.GetTimestamp();

    /// <param name="request">Encoded RangeRequest.</param>
    /// <param name="began">When it arrived.</param>
    /// <param name="openedAt">When everything that was committed before it was applied here; 0 if it did not have to wait for that.</param>
    /// <param name="answerBytes">Null if it failed.</param>
    public void RangeEnded(ReadOnlySpan<byte> request, long began, long openedAt, long? answerBytes)
    {
        int succeeded = answerBytes is null ? 0 : 1;
        long ended = Now;
        TimeSpan elapsed = _clock.GetElapsedTime(began, ended);
        _rangeRequests[succeeded].Observe(elapsed);
        _ranges[succeeded].Observe(openedAt == 0 ? elapsed : _clock.GetElapsedTime(openedAt, ended));
        if (elapsed > _slow)
            Report("read-only range ", Describe(request), elapsed, answerBytes is null ? "" : $"size:{answerBytes}");
    }

    public void TransactionEnded(ReadOnlySpan<byte> request, long began, bool succeeded)
    {
        TimeSpan elapsed = _clock.GetElapsedTime(began);
        _transactions[succeeded ? 1 : 0].Observe(elapsed);
        if (elapsed > _slow)
            Report("read-only txn ", $"size:{request.Length}", elapsed, "");
    }

    private void Report(string prefix, string request, TimeSpan elapsed, string response) => _log.Warn(
        "apply request took too long",
        ("took", elapsed), ("expected-duration", _slow), ("prefix", prefix), ("request", request), ("response", response));

    private static string Describe(ReadOnlySpan<byte> request)
    {
        RangeRequestFields range = RangeRequestFields.Parse(request);
        string end = range.RangeEnd.IsEmpty ? "" : $"range_end:\"{Text(range.RangeEnd)}\" ";
        string limit = range.Limit == 0 ? "" : $"limit:{range.Limit} ";
        return $"key:\"{Text(range.Key)}\" {end}{limit}";
    }

    private static string Text(ReadOnlySpan<byte> key) => System.Text.Encoding.UTF8.GetString(key);
}
