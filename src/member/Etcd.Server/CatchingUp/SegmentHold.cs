using Etcd.Raft;
using Etcd.Wal.Indexing;

namespace Etcd.Server.CatchingUp;

/// <summary>Which segments a leader keeps beyond <c>--max-wals</c>, because another member lacks their entries.</summary>
/// <param name="isOn">See <see cref="MemberOptions.CatchesUpFromDisk"/>.</param>
internal sealed class SegmentHold(EntryIndex index, CatchUpCosts costs, bool isOn)
{
    private volatile ulong[] _positions = [];

    /// <summary>Member loop, regularly.</summary>
    /// <param name="members">None unless this member leads.</param>
    public void Follow(IEnumerable<MemberProgress> members) =>
        _positions = [.. members.Where(member => isOn || member.State == ProgressState.Snapshot).Select(PositionOf).Order()];

    /// <summary>Any thread.</summary>
    /// <param name="freeBytes">On the log's disk; null if unknown.</param>
    /// <returns>The path of the oldest segment that is to stay; null if none is.</returns>
    public string? FindOldest(long? freeBytes) => _positions.Select(index.TailFrom)
        .FirstOrDefault(tail => tail is { } missing && costs.IsWorthKeeping(missing, freeBytes))?.SegmentPath;

    /// <summary>Whether a member's segments would stay if the disk had more room. Any thread.</summary>
    public bool LacksRoom(long? freeBytes) => FindOldest(freeBytes) != FindOldest(freeBytes: null);

    private static ulong PositionOf(MemberProgress member) => member.State switch
    {
        ProgressState.Replicate => member.MatchIndex,
        ProgressState.Snapshot => member.NextIndex, // The log may begin there, and the state that is sent is newer.
        _ => member.NextIndex - 1, // A leader that has not heard from a member knows only where its own term began.
    };
}
