using Etcd.Api.Pipeline;
using Etcd.Archive;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.History;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Api.History;

/// <summary>Sends the changes of a query from the newest revision downwards: first those in the store, then those that replays of the
/// archive find, one base after the other.</summary>
internal sealed class ChangeWalk(HistoryCall caller, IMember member, ChangeQuery query)
{
    /// <summary>A page of this size needs no reservation.</summary>
    private const int SmallPageBytes = 16 << 10;

    private readonly CancellationToken _cancellationToken = caller.Call.CancellationToken;
    private long _next = query.Newest;
    private int _left = query.Limit;
    private bool _hasLookupFailed;

    private static int RevisionsPerPage => Limit.Of(256, least: 1);

    /// <summary>The times of so many revisions are looked up side by side.</summary>
    private static int RevisionsPerResponse => Limit.Of(16, least: 1);

    private bool IsDone => _left == 0 || _next < query.Oldest;

    /// <param name="replaysAll">The store serves only the gaps of the archive.</param>
    public async Task RunAsync(bool replaysAll)
    {
        // Without an archive, the gap must come before a kept version.
        if (!replaysAll)
            await SendStoredAsync(query with { ListsKeptVersion = member.History is not null });
        while (!IsDone)
        {
            caller.Call.Memory.Release();
            if (await SendArchivedAsync() is not { } gap)
                continue;
            await caller.SendAsync(new HistoryResponse { Gap = gap });
            if (!await SendStoredAsync(query with { Oldest = Math.Max(query.Oldest, gap.FirstRevision), ListsCompacted = true }))
                _next = gap.FirstRevision - 1;
        }
        if (_next >= query.Oldest)
            await caller.SendAsync(new HistoryResponse { NextRevision = _next });
    }

    /// <returns>Whether the limit has left some of the store's changes out.</returns>
    private async Task<bool> SendStoredAsync(ChangeQuery part)
    {
        while (!IsDone)
        {
            ChangePage page = await ReadPageAsync(part with { Newest = _next, Limit = Math.Min(_left, RevisionsPerPage) });
            await SendAsync(page.Changes, replay: null);
            _next = page.NextRevision;
            if (!page.HasMore)
                return false;
        }
        return true;
    }

    /// <summary>Only a page shows how much memory it takes, so a large one is read again when the call has that.</summary>
    private async Task<ChangePage> ReadPageAsync(ChangeQuery part)
    {
        while (true)
        {
            await ScanThreads.Enter(caller.Call);
            if (TryReadPage(part, out long missingBytes) is { } page)
                return page;
            await caller.Call.Memory.ReserveAsync(missingBytes + SmallPageBytes);
        }
    }

    private ChangePage? TryReadPage(ChangeQuery part, out long missingBytes)
    {
        ChangePage page = member.Kv.FindChanges(part, _cancellationToken);
        long bytes = page.Changes.Sum(static change => change.Bytes);
        missingBytes = (bytes * (1 + caller.Call.ResponseCopies)) - caller.Call.Memory.WorkBytes;
        return bytes <= SmallPageBytes || missingBytes <= 0 ? page : null;
    }

    /// <returns>The gap that lies at the next revision, if the archive does not have that.</returns>
    private async Task<HistoryGap?> SendArchivedAsync()
    {
        if (member.History is not { } history)
            return new HistoryGap { LastRevision = _next, Reason = "they are compacted, and this member has no archive" };
        try
        {
            await using HistoryReplay replay = history.NewReplay(caller.User, _cancellationToken);
            ArchivedChanges found = await caller.WaitAsync(
                replay, replay.FindChangesAsync(query with { Newest = _next, Limit = _left }),
                static progress => new HistoryResponse { Progress = progress });
            if (found.Gap is { } gap)
            {
                gap.Reason = found.Damage is { } damage ? caller.Explain(damage) : gap.Reason;
                return gap;
            }
            await SendAsync(found.Changes, replay);
            _next = found.NextRevision;
            return null;
        }
        catch (ArchiveException failure)
        {
            return new HistoryGap { LastRevision = _next, Reason = caller.Explain(failure), Failed = true };
        }
    }

    private async Task SendAsync(IReadOnlyList<FoundChange> changes, HistoryReplay? replay)
    {
        foreach (FoundChange[] part in changes.Chunk(RevisionsPerResponse))
        {
            string warning = await DescribeAsync([.. part.Where(static change => change.Changes.UnixMillis == 0)]);
            // Large changes go one by one, so that no message exceeds what clients take.
            bool isLarge = part.Sum(static change => change.Bytes) > SmallPageBytes;
            foreach (FoundChange[] some in part.Chunk(isLarge ? 1 : part.Length))
            {
                var response = new HistoryResponse { Changes = { some.Select(static change => change.Changes) }, Warning = warning };
                await caller.SendAsync(response, replay);
                warning = "";
            }
            _left -= part.Length;
        }
    }

    /// <returns>Why that has failed, the first time; else nothing.</returns>
    private async Task<string> DescribeAsync(FoundChange[] changes)
    {
        try
        {
            if (changes.Length > 0 && !_hasLookupFailed && member.History is { } history)
                await history.DescribeAsync(changes, caller.User, _cancellationToken);
            return "";
        }
        catch (ArchiveException failure)
        {
            _hasLookupFailed = true;
            return caller.Explain(failure);
        }
    }
}
