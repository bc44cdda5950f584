using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;

namespace Etcd.Server.Applying;

/// <summary>Measures the apply loop: batches, requests, and the publications that also compact the key index.</summary>
internal sealed class ApplyTimes(MemberOptions options, IMemberObserver observer, WorkMeter meter, TimeProvider clock, Logger log)
{
    private long _began;

    /// <summary>Times of single requests.</summary>
    public RequestTimes Requests { get; } = new(clock, observer.RequestsApplied);

    // Most of the time nobody wants the lines: then an entry costs this check.
    private readonly bool _isVerbose = log.IsEnabled(LogLevel.Debug);

    /// <summary>In Go's words, with what the entry asks for.</summary>
    public void EntryBegins(in Entry entry)
    {
        if (_isVerbose)
            WriteEntry(entry);
    }

    public void BatchBegins() => _began = clock.GetTimestamp();

    /// <param name="entries">How many were applied and published.</param>
    public void BatchEnds(int entries)
    {
        TimeSpan elapsed = clock.GetElapsedTime(_began);
        observer.Applied(entries, elapsed);
        if (elapsed <= options.WarningApplyDuration)
            return;
        (ReadOnlyMemory<byte> slowest, TimeSpan took) = Requests.Slowest;
        log.Warn(
            "apply request took too long",
            ("took", elapsed), ("expected-duration", options.WarningApplyDuration), ("entries", entries), ("request", RequestText.Of(slowest)), ("request-took", took));
    }

    private void WriteEntry(in Entry entry) => log.Debug(
        "Applying entry",
        ("entry-index", entry.Index), ("entry-term", entry.Term), ("entry-type", $"Entry{entry.Type}"), ("request", entry.Type == EntryType.Normal && !entry.Data.IsEmpty ? RequestText.Of(entry.Data) : ""));

    public void MeasureIndexCompaction(Action publish) => meter.Measure(MemberWork.IndexCompaction, publish);
}
