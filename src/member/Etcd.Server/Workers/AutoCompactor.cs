using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Leading;

namespace Etcd.Server.Workers;

/// <summary><c>--auto-compaction-*</c>: the leader compacts history by itself (docs/formats/api.md#auto-compaction).</summary>
internal sealed class AutoCompactor(
    TimeSpan period, long revisions, Func<long> currentRevision, Func<long, LeaderTerm, Task> compact, Logger log)
{
    private static readonly TimeSpan s_revisionInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromHours(1);
    private const int SamplesPerInterval = 10;

    private readonly Queue<long> _samples = new();
    private int _samplesSinceCompaction;
    private long _compacted;
    private ulong _term;

    /// <summary>How often <see cref="StepAsync"/> is to be called; null if auto compaction is off.</summary>
    public TimeSpan? Interval => revisions > 0 ? s_revisionInterval : period > TimeSpan.Zero ? CompactionInterval / SamplesPerInterval : null;

    private TimeSpan CompactionInterval => period < s_longestInterval ? period : s_longestInterval;

    /// <summary>Samples the revision and compacts if it is time to.</summary>
    public async Task StepAsync(LeaderTerm term)
    {
        if (term.Number != _term)
            _samples.Clear(); // Compat: etcd pauses on followers and starts over.
        _term = term.Number;
        long target = revisions > 0 ? currentRevision() - revisions : SampleAndChoose();
        if (target <= 0 || target <= _compacted)
            return;
        string mode = revisions > 0 ? "revision" : "periodic";
        log.Info($"starting auto {mode} compaction", ("revision", target));
        try
        {
            await compact(target, term);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.Compacted)
        {
            // Somebody was faster, which is just as good.
        }
        catch (EtcdException refusal)
        {
            log.Warn($"failed auto {mode} compaction; it will be tried again", ("revision", target), LogField.Error(refusal));
            return;
        }
        _compacted = target;
        log.Info($"completed auto {mode} compaction", ("revision", target));
    }

    /// <summary>The revision of one period ago, once that long was sampled and the last compaction is an interval back.</summary>
    private long SampleAndChoose()
    {
        int kept = (int)Math.Ceiling(period / (CompactionInterval / SamplesPerInterval));
        _samples.Enqueue(currentRevision());
        _samplesSinceCompaction++;
        if (_samples.Count <= kept)
            return 0;
        long oldest = _samples.Dequeue();
        if (_samplesSinceCompaction < SamplesPerInterval)
            return 0;
        _samplesSinceCompaction = 0;
        return oldest;
    }
}
