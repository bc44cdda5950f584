using Etcd.TestKit.Disks;

namespace ClusterFaults.Faults;

/// <summary>What the member with the sick disk is asked to do before the power fails.</summary>
internal enum Chore
{
    Nothing,
    SaveSnapshot,
    ReceiveSnapshot,
    Compact,
    Defragment,
    Stop,

    /// <summary>All that <see cref="History.Operator"/> does, which includes changes of membership.</summary>
    Everything,
}

/// <summary>The plan for one power cut while a member's disk is sick.</summary>
/// <param name="Files">A part of the paths whose syncs are delayed; empty for all.</param>
/// <param name="AfterMs">From the start of the chore to the cut.</param>
internal sealed record PowerCut(TimeSpan SyncDelay, string Files, Chore Chore, int AfterMs)
{
    /// <summary>With only the log delayed, as on a <c>--wal-dir</c>, the server alone keeps the database from getting ahead.</summary>
    public const string LogFiles = "/member/wal";

    private const string DatabaseFiles = "/member/snap";

    public bool LeaderIsSick { get; init; }

    /// <summary>Otherwise only the sick member loses power.</summary>
    public bool HitsAll { get; init; }

    /// <summary>From then on no quorum can save a write, so none may be acknowledged.</summary>
    public bool SecondDiskHangs { get; init; }

    /// <summary>If set, the disk recovers this long before the cut, which then interrupts the work that has waited for it.</summary>
    public int? RecoversMs { get; init; }

    public static PowerCut Choose(Random random, Chore chore) => new(
        random.Next(2) == 0 ? SyncDelayer.Forever : TimeSpan.FromMilliseconds(random.Next(20, 300)),
        random.GetItems(["", "", LogFiles, LogFiles, DatabaseFiles], 1)[0], chore, random.Next(2500))
    {
        LeaderIsSick = random.Next(2) == 0,
        HitsAll = random.Next(3) > 0,
        SecondDiskHangs = random.Next(3) == 0,
        RecoversMs = random.Next(4) == 0 ? random.Next(30) : null,
    };

    public override string ToString() =>
        $"{(LeaderIsSick ? "the leader" : "a follower")}'s syncs of {Files}/* "
        + (SyncDelay == SyncDelayer.Forever ? "hang" : $"take {SyncDelay.TotalMilliseconds} ms")
        + $"; {Chore} for {AfterMs} ms{(SecondDiskHangs ? "; a second disk hangs" : "")}"
        + $"{(RecoversMs is null ? "" : $"; recovery for {RecoversMs} ms")}; {(HitsAll ? "all lose" : "it loses")} power";
}
