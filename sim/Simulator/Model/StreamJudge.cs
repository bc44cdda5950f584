using Etcd.Protocol.Elections;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Simulation.Model;

/// <summary>The rule of the <see cref="AccessJudge"/> for each message of a stream. A right that held earlier in the call does not count.
/// Each method returns what is wrong, or null.</summary>
internal static class StreamJudge
{
    /// <param name="since">The states in which the member may have checked this response.</param>
    public static string? JudgeEvents(IReadOnlyList<Moment> since, Login who, WatchCreateRequest watch, WatchResponse response)
    {
        KeyInterval[] range = [new(watch.Key, watch.RangeEnd)];
        if (response.Events.FirstOrDefault(each => !new KeyInterval(each.Kv.Key, ByteString.Empty).IsWithin(range)) is { } outside)
            return $"the event {outside} is outside of {watch}";
        return response.Events is [.., { Kv: var last }] && !MayShow(since, who, Need.Of(watch, KeySpace.Empty), last)
            ? $"{who} has no right for the event {last} of {watch}"
            : null;
    }

    /// <summary>For a running watch that is canceled with a denial.</summary>
    /// <param name="since">The states since the watch was asked for.</param>
    /// <param name="untilCreated">The member has created it in one of so many of these states.</param>
    public static string? JudgeCancellation(
        IReadOnlyList<Moment> since, int untilCreated, Login who, WatchCreateRequest watch, WatchResponse response)
    {
        // A watch that began without authentication shows its credentials only when that is switched on.
        bool wasAccepted = since.Take(untilCreated).All(static moment => moment.Access.IsOn);
        Login judged = who with { IsOfRunningWatch = wasAccepted, IsApplied = wasAccepted };
        ulong login = wasAccepted ? who.IssuedIn.Select(static state => state.Revision).DefaultIfEmpty().Min() : 0;
        return since.Where(moment => moment.Access.Revision >= login)
            .All(moment => judged.Judge(Need.Of(watch, moment.Keys), moment.Access) == Verdict.Allowed)
            ? $"{who} has the right for {watch}, which is canceled: {response.CancelReason}"
            : null;
    }

    /// <inheritdoc cref="JudgeEvents"/>
    public static string? JudgeChunk(IReadOnlyList<Moment> since, Login who, RangeRequest range, RangeStreamResponse chunk) =>
        since.Any(moment => who.Judge(Need.Of(range, moment.Keys), moment.Access) != Verdict.Denied)
            ? null
            : $"{who} has no right for the chunk {chunk} of {range}";

    /// <summary>A message of Observe shows a pair that was the oldest of its queue at the revision of its header.</summary>
    /// <inheritdoc cref="JudgeEvents"/>
    public static string? JudgeLeader(IReadOnlyList<Moment> since, Login who, LeaderRequest election, LeaderResponse shown)
    {
        if (shown.Kv is null)
            return $"{who} observes no leader: {shown}";
        if (!MayShow(since, who, [new Need.Keys(shown.Kv.Key, ByteString.Empty, Writes: false)], shown.Kv))
            return $"{who} has no right to observe {shown}";
        Need.Keys queue = Need.ReadQueue(election.Name);
        KeyValue[] keys = since[^1].Keys.At(shown.Header.Revision) ?? [], candidates = keys[Ranges.Find(keys, queue.Key, queue.End)];
        return candidates.Contains(shown.Kv) && candidates.All(other => other.CreateRevision >= shown.Kv.CreateRevision)
            ? null
            : $"{who} observes {shown}, which does not lead among {string.Join(", ", candidates.AsEnumerable())}";
    }

    /// <summary>The right must hold when the pair exists, or later.</summary>
    private static bool MayShow(IReadOnlyList<Moment> since, Login who, IEnumerable<Need> needs, KeyValue pair)
    {
        Login running = who with { IsOfRunningWatch = true };
        return since.Any(moment => moment.Keys.Revision >= pair.ModRevision && running.Judge(needs, moment.Access) != Verdict.Denied);
    }
}
