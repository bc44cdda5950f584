using Etcd.Foundation.Metrics;
using Etcd.Store.Watch;

namespace Etcd.Api.Watching;

/// <summary>How long watch calls take to send their responses, by what is in them: metrics of etcd 3.7.</summary>
public sealed class WatchSendTimes
{
    private readonly Histogram _events, _perEvent, _control, _progress;

    public WatchSendTimes(MetricRegistry registry)
    {
        const string Prefix = "etcd_debugging_server_watch_send_loop_";
        _events = registry.AddHistogram(Prefix + "watch_stream_duration_seconds", "Time to send one watch response with events.", Buckets.Disk);
        _perEvent = registry.AddHistogram(Prefix + "watch_stream_duration_per_event_seconds", "Time to send one watch response with events, divided by their number.", Buckets.Disk);
        _control = registry.AddHistogram(Prefix + "control_stream_duration_seconds", "Time to send one answer to a created or cancelled watch.", Buckets.Disk);
        _progress = registry.AddHistogram(Prefix + "progress_duration_seconds", "Time to send one progress notification.", Buckets.Disk);
    }

    /// <summary>Reports responses that left together, each with its share of the time.</summary>
    internal void Sent(in WatchSendCounts sent, TimeSpan elapsed)
    {
        double share = elapsed.TotalSeconds / sent.Responses;
        if (sent.WithEvents > 0)
        {
            _events.Observe(share, sent.WithEvents);
            _perEvent.Observe(share * sent.WithEvents / sent.Events, sent.WithEvents);
        }
        if (sent.Control > 0)
            _control.Observe(share, sent.Control);
        if (sent.Progress > 0)
            _progress.Observe(share, sent.Progress);
    }
}

/// <summary>Responses that one watch call sends together.</summary>
internal record struct WatchSendCounts(int WithEvents, int Events, int Control, int Progress)
{
    public readonly int Responses => WithEvents + Control + Progress;

    public void Add(in WatchPiece piece)
    {
        if (piece.EventCount > 0)
            (WithEvents, Events) = (WithEvents + 1, Events + piece.EventCount);
        else if (piece.Created || piece.Canceled)
            Control++;
        else
            Progress++;
    }
}
