using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Store.Watch;

namespace Etcd.Server.Workers;

/// <summary>The life of each watch, as debug lines.</summary>
internal sealed class WatchTrace(Logger log)
{
    /// <summary>Follows the watches of a store, if anybody wants the lines.</summary>
    public void Follow(WatchHub watches)
    {
        if (log.IsEnabled(LogLevel.Debug))
            watches.News = Write;
    }

    private void Write(WatchNews news) => log.Debug(
        TextOf(news.What),
        ("watch-id", news.WatchId), ("key", Encoding.UTF8.GetString(news.Key.Span)), ("range-end", Encoding.UTF8.GetString(news.RangeEnd.Span)), ("next-revision", news.NextRevision));

    private static string TextOf(WatchChange change) => change switch
    {
        WatchChange.Created => "created a watch",
        WatchChange.StartsInThePast => "a watch starts in the past; reading history for it",
        WatchChange.QueueFull => "the queue of a watch is full: its client does not read fast enough; it goes on from history",
        WatchChange.CaughtUp => "a watch has caught up",
        WatchChange.Compacted => "cancelled a watch: its next revision is compacted",
        WatchChange.Cancelled => "cancelled a watch",
        _ => "closed a watch with its stream",
    };
}
