using Etcd.Archive;
using Etcd.Archive.History;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Protocol.History;
using Etcd.Store.AtRest;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Server.Archiving;

/// <summary>What one replay has found: changes, or else a gap.</summary>
/// <param name="Changes">Newest first.</param>
/// <param name="NextRevision">The search continues with this one.</param>
/// <param name="Damage">The cause of the gap, if the archive should have had its changes.</param>
public sealed record ArchivedChanges(
    IReadOnlyList<FoundChange> Changes, long NextRevision, HistoryGap? Gap = null, ArchiveException? Damage = null);

/// <summary>One replay for a client, from a base to a revision. It keeps its turn and its memory until it is disposed of.</summary>
public sealed class HistoryReplay : IAsyncDisposable, IProgress<ArchiveProgress>
{
    /// <summary>The part of the progress that stands for the base.</summary>
    private const int BasePercent = 30;

    private readonly ArchiveHistory _history;
    private readonly ScratchReplay _scratch;
    private readonly Keyring _keys;
    private readonly string _user;
    private readonly CancellationTokenSource _ending;
    private volatile SearchProgress _progress = new() { Waiting = true };
    private Task _job = Task.CompletedTask;
    private bool _hasTurn;

    internal HistoryReplay(ArchiveHistory history, NewScratchReplay newReplay, Keyring keys, string user, CancellationTokenSource ending)
    {
        (_history, _keys, _user, _ending) = (history, keys, user, ending);
        _scratch = newReplay(MemberLayout.HistoryDatabase, "or give `etcdctl archive revert` the archive's URL", ending.Token);
    }

    /// <summary>Any thread.</summary>
    public SearchProgress Progress => _progress;

    /// <summary>Whether it keeps another replay waiting. Any thread.</summary>
    public bool IsInTheWay => _hasTurn && _history.Replays.IsContested;

    /// <summary>Finds the newest changes of a query that one base leads to.</summary>
    public Task<ArchivedChanges> FindChangesAsync(ChangeQuery query) => Start(query.Newest, async timeline =>
    {
        try
        {
            if (await PlanChangeAsync(timeline, query.Newest) is not { } plan)
                return GapBelow(timeline, query.Newest, damage: null);
            var collector = new ChangeCollector(query, _scratch.BufferBytes / 2);
            await ReplayAsync(plan, collector);
            _scratch.Close();
            return new ArchivedChanges(collector.Changes, collector.NextRevision);
        }
        catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged)
        {
            return GapBelow(timeline, query.Newest, damage);
        }
    });

    /// <param name="withChange">The state before the revision can be read too.</param>
    /// <returns>Null if the archive does not have it. Any thread may read its keys until this is disposed of.</returns>
    public Task<ReplayedState?> OpenAsync(long revision, bool withChange) => Start(revision, async timeline =>
        await (withChange ? PlanChangeAsync(timeline, revision) : PlanAsync(timeline, revision)) is { } plan
            ? await ReplayAsync(plan, listener: null)
            : null);

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _job.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _ending.Dispose();
        if (!_hasTurn)
            return;
        try
        {
            await _history.RunAsync(() =>
            {
                _scratch.Dispose();
                return Task.FromResult(true);
            });
        }
        finally
        {
            _history.Replays.Release();
        }
    }

    void IProgress<ArchiveProgress>.Report(ArchiveProgress value) => _progress = new SearchProgress
    {
        UnixMillis = _progress.UnixMillis,
        Percent = (uint)(value.Step switch
        {
            ArchiveStep.Base => BasePercent * value.Done / Math.Max(value.Total, 1),
            ArchiveStep.Index => BasePercent,
            _ => BasePercent + ((100 - BasePercent) * value.Done / Math.Max(value.Total, 1)),
        }),
    };

    private Task<T> Start<T>(long revision, Func<Timeline, Task<T>> job)
    {
        Task<T> running = RunAsync();
        _job = running;
        return running;

        async Task<T> RunAsync()
        {
            await _history.WaitForAsync(revision, _ending.Token);
            await _history.Replays.TakeAsync(_user, _ending.Token);
            (_hasTurn, _progress) = (true, new SearchProgress());
            return await _history.RunAsync(async () => await job(await _history.ReadTimelineAsync(_ending.Token)));
        }
    }

    private async Task<RecoveryPlan?> PlanChangeAsync(Timeline timeline, long revision) =>
        (await PlanAsync(timeline, revision))?.Making(revision);

    private async Task<RecoveryPlan?> PlanAsync(Timeline timeline, long revision)
    {
        try
        {
            var planner = new RecoveryPlanner(timeline.Reader.Store, [timeline]);
            return await planner.PlanAsync(new RecoveryTarget { Revision = revision }, _ending.Token);
        }
        catch (ArchiveException absence) when (absence.Error == ArchiveError.Rejected)
        {
            return null;
        }
    }

    private Task<ReplayedState> ReplayAsync(RecoveryPlan plan, IReplayListener? listener)
    {
        _progress = new SearchProgress { UnixMillis = plan.Bases[0].Mark.Time.ToUnixTimeMilliseconds() };
        _scratch.Reserve();
        return _scratch.RunAsync(plan, _keys, allowsPlain: false, listener, this);
    }

    private ArchivedChanges GapBelow(Timeline timeline, long revision, ArchiveException? damage)
    {
        long known = timeline.Spans.Select(static span => span.To).Concat(timeline.Bases.Select(static each => each.Mark))
            .Append(_scratch.Reached?.Mark).Max(mark => mark?.Revision < revision ? mark.Revision : 0);
        bool isLate = revision > timeline.Head.Mark.Revision || timeline.Spans.Count == 0;
        var gap = new HistoryGap
        {
            FirstRevision = known == 0 ? 0 : known + 1,
            LastRevision = revision,
            Reason = isLate ? "the archive has not got them yet"
                : known == 0 ? "the archive begins after them"
                : "the archive has a gap there",
            Failed = isLate || damage is not null,
        };
        return new ArchivedChanges([], known, gap, damage);
    }
}
