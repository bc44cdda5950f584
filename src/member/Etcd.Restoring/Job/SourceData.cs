using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Store.AtRest;
using Etcd.Store.V2;

namespace Etcd.Restoring.Job;

/// <summary>What was read from the source of a restore.</summary>
/// <param name="Content">The state at the restored moment, with its revision and the old members.</param>
/// <param name="RaisedRevision">The revision at which the new cluster continues.</param>
/// <param name="Token">A text that is equal for members that have restored the same state, and only for those.</param>
/// <param name="Origin">Names the snapshot, timeline or survivor for people.</param>
internal sealed record SourceData(StoredContent Content, V2Store V2, long RaisedRevision, string Token, string Origin)
{
    /// <summary>The new cluster's right to continue the archive; null gives it none.</summary>
    public Claim? Claim { get; init; } = Claim.Restored;

    /// <summary>The new cluster's id; null derives it from the ids of its members.</summary>
    public ulong? ClusterId { get; init; }

    /// <summary>The index of the last log entry that was applied; 0 for a snapshot.</summary>
    public ulong Index { get; init; }

    /// <summary>The replay that gave the data; null unless the data is from an archive.</summary>
    public RecoveryPlan? Plan { get; init; }

    /// <summary>The timelines of the old cluster's archive when it was opened, oldest first.</summary>
    public IReadOnlyList<Timeline> Timelines { get; init; } = [];

    /// <summary>The id with which the fence's id begins; null for the new cluster's.</summary>
    public ulong? FenceOwner { get; init; }

    /// <summary>The point with which another member restores the same state; null unless the source is an archive.</summary>
    public string? Point { get; init; }

    /// <summary>The changes of clients after the restored moment; null if none are known.</summary>
    public LaterClients? LaterClients { get; init; }

    public string DescribeMoment(TimeZoneInfo zone) =>
        $"revision {Content.Revision} of {Origin}{(Plan is null ? "" : $", {TypedTime.Print(Plan.Time, zone)}")}";
}
