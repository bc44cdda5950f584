using Etcd.Archive;
using Etcd.Grpc;
using Etcd.Protocol.History;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Google.Protobuf;

namespace Etcd.Simulation.Checkers;

/// <summary>Asks a member of the calm cluster for the history of a key and of a range. Outside the gaps that it names, it must list
/// exactly the revisions that the watches have seen, with their changes. It names no gap that the archive covers, and no wrong user.
/// </summary>
internal sealed class HistoryChecker(World world)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(300);

    private readonly ApiClient _client = new(world, "history");

    public void Check()
    {
        if (world.Leader is not { } machine || world.Log.Keys.ToArray() is not { Length: > 0 } keys)
            return;
        foreach (ByteString rangeEnd in (ByteString[])[ByteString.Empty, ByteString.CopyFrom(0)])
        {
            var request = new HistoryRequest
            {
                Key = ByteString.CopyFromUtf8(_client.Chance.Pick(keys)),
                RangeEnd = rangeEnd,
                Limit = (uint)_client.Chance.Magnitude(1, 1000),
                MaxRevision = _client.Chance.Between(1, world.Log.Last + 1),
                PrevKv = _client.Chance.Chance(5000),
                Replay = world.Bucket is not null && _client.Chance.Chance(3000),
            };
            if (Ask(machine, request) is { } responses && Judge(request, responses, machine) is { } wrong)
                world.Findings.Add("history: wrong", $"{machine.Name}, {request}: {wrong}");
        }
    }

    private static bool Contains(HistoryRequest request, string key) => request.RangeEnd.IsEmpty
        ? key == request.Key.ToStringUtf8()
        : ByteString.CopyFromUtf8(key).Span.SequenceCompareTo(request.Key.Span) >= 0;

    /// <returns>Null if the call has failed, as it does when the leader changes.</returns>
    private List<HistoryResponse>? Ask(SimMember machine, HistoryRequest request)
    {
        List<HistoryResponse> responses = [];
        Task<GrpcStatus>? asking = null;
        machine.Process!.Soon("history", () => asking = CallAsync());
        world.Scheduler.RunUntil(world.Scheduler.Now + s_patience, () => asking?.IsCompleted == true || machine.Running is null);
        if (asking?.IsCompleted != true && machine.Running is not null)
            world.Findings.Add("history: stuck", $"{machine.Name}, {request}: no end after {responses.Count} responses");
        return asking is { IsCompleted: true, Result.IsOk: true } ? responses : null;

        async Task<GrpcStatus> CallAsync()
        {
            using SimCall call = _client.Open(
                machine, "History/List", Login.Root, message => responses.Add(HistoryResponse.Parser.ParseFrom(message.Span)));
            call.Send(request);
            call.Send(null);
            return await call.RunAsync();
        }
    }

    private string? Judge(HistoryRequest request, List<HistoryResponse> responses, SimMember machine)
    {
        RevisionChanges[] listed = [.. responses.SelectMany(static response => response.Changes)];
        HistoryGap[] gaps = [.. responses.Select(static response => response.Gap).OfType<HistoryGap>()];
        long oldest = Math.Max(responses[^1].NextRevision, world.Log.MissingUpTo);
        bool IsKnown(long revision) => revision > oldest && revision <= request.MaxRevision
            && !gaps.Any(gap => revision >= gap.FirstRevision && revision <= gap.LastRevision);

        IEnumerable<long> expected = world.Log.Revisions.Reverse()
            .Where(each => each.Changes.Any(change => Contains(request, change.Key))).Select(static each => each.Revision).Where(IsKnown);
        IEnumerable<long> revisions = listed.Select(static each => each.Revision);
        if (listed.Length > request.Limit || !revisions.SequenceEqual(revisions.Distinct().OrderDescending())
            || !expected.SequenceEqual(revisions.Where(IsKnown)) || (responses[^1].NextRevision > 0 && listed.Length < request.Limit))
        {
            return $"it lists {string.Join(' ', revisions)} with the gaps {string.Join<HistoryGap>(' ', gaps)}, "
                + $"not {string.Join(' ', expected)}";
        }
        if (listed.Any(each => each.Revision < machine.Running?.Kv.CompactedRevision && each.Events[0].PrevKv is not null))
            world.Reached.Add("history from the archive");
        return gaps.Select(JudgeGap).Concat(listed.Where(each => each.Revision > world.Log.MissingUpTo)
            .Select(each => JudgeEvents(request, each, isWhole: IsKnown(each.Revision)) ?? JudgeAuthor(each)))
            .OfType<string>().FirstOrDefault();
    }

    /// <summary>The retention only takes revisions away, so what the archive has after the call, it had during it.</summary>
    private string? JudgeGap(HistoryGap gap)
    {
        IEnumerable<RecoverableSpan> spans =
            world.Bucket is null ? [] : Restored.Timelines(world.Bucket.Objects) is [.., var own] ? own.Spans : [];
        return !gap.Failed
            && spans.Any(span => Math.Max(span.From.Revision + 1, gap.FirstRevision) <= Math.Min(span.To.Revision, gap.LastRevision))
            ? $"the archive has revisions of the gap {gap}"
            : null;
    }

    private string? JudgeEvents(HistoryRequest request, RevisionChanges changes, bool isWhole)
    {
        LoggedChange[] logged = [.. (world.Log.Find(changes.Revision)?.Changes ?? []).Where(change => Contains(request, change.Key))];
        LoggedChange[] shown = [.. changes.Events.Select(RevisionLog.ToChange)];
        // Of a single key it shows only what the revision has left.
        bool isRight = !isWhole ? shown.All(logged.Contains)
            : request.RangeEnd.IsEmpty ? shown.SequenceEqual(logged.TakeLast(1))
            : shown.SequenceEqual(logged.Take(shown.Length)) && shown.Length + changes.MoreKeys == logged.Length;
        if (!isRight)
            return $"revision {changes.Revision} is {RevisionLog.Words(logged)}, not {changes}";
        return changes.Events.FirstOrDefault(change => change.PrevKv is { } previous && previous.ModRevision > world.Log.MissingUpTo
            && world.Log.At(previous.Key.ToStringUtf8(), changes.Revision - 1)?.Change != RevisionLog.ToChange(new() { Kv = previous }))
            is { } wrong
            ? $"the previous pair of {wrong} is another"
            : null;
    }

    private string? JudgeAuthor(RevisionChanges changes)
    {
        if (changes.Author is not { } author || world.States.EntryOf(changes.Revision) is not Entry entry)
            return null;
        RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
        string user = fields.AuthRevision == ulong.MaxValue ? "" : ByteString.CopyFrom(fields.UserName).ToStringUtf8();
        bool isOfLease = StateChecker.ReadLogged(entry)?.LeaseRevoke is not null;
        if (user.Length > 0)
            world.Reached.Add("history with a user");
        return author.User == user && isOfLease == (author.Cause != ChangeAuthor.Types.Cause.Request)
            ? null
            : $"revision {changes.Revision} is by \"{user}\"{(isOfLease ? " for a lease" : "")}, not by {author}";
    }
}
