namespace Etcd.Simulation.Runs;

/// <summary>A case in which a check would fail, or cannot decide, and the run passes although neither an injected fault nor the manual
/// explains it (sim/README.md#what-it-allows). After an excuse for liveness, the run's history and files are still checked.</summary>
/// <param name="Condition">When it applies, and why that is not a bug.</param>
/// <param name="CapPercent">A batch fails if more of its seeds use it.</param>
internal sealed record Excuse(string Name, string Condition, int CapPercent)
{
    public static Excuse StrandedLastVoter { get; } = new(
        "stranded last voter",
        "Liveness. The leader of two voters has removed itself, and the other has missed that commit (docs/formats/peer.md#removed-members)",
        CapPercent: 2);

    public static Excuse OrphanedTimeline { get; } = new(
        "orphaned timeline",
        "Liveness. No member's disk names the archive's timeline, and all say so (docs/adr/0043-the-archive-is-one-chain.md)",
        CapPercent: 2);

    public static Excuse QuorumChanged { get; } = new(
        "quorum changed", "Liveness. A change of members that was under way has left the healed members in a minority", CapPercent: 3);

    public static Excuse UndecidedHistory { get; } = new(
        "undecided history", "The search for a linearizable order gave up. The model has still judged each response", CapPercent: 2);

    public static Excuse RepeatedRequestId { get; } = new(
        "repeated request id", "Two entries are equal, and their member has started twice at one time of day, as a clock was set back",
        CapPercent: 2);

    public static Excuse HalfAppliedLease { get; } = new(
        "half-applied lease", "A list of leases, or of a lease's keys, shows half of an entry, as in Go. Needs preemption or damage",
        CapPercent: 2);

    public static Excuse LeftoverDamage { get; } = new(
        "leftover damage", "A member that has passed its scrubs reports damage, as the injected one stays in a file that nothing has read",
        CapPercent: 3);

    public static Excuse ForgottenCheckpoint { get; } = new(
        "forgotten checkpoint", "Members differ only in checkpoints of leases, which are not stored before cluster version 3.6",
        CapPercent: 30);

    public static Excuse ForwardedToken { get; } = new(
        "forwarded token", "A denial. As in Go, a promotion goes to the leader with its token, which the leader may have forgotten",
        CapPercent: 5);

    public static Excuse DeniedWithoutLeader { get; } = new(
        "denied without a leader", "A denial. As in Go, a member without a leader judges a change of members by its own state",
        CapPercent: 5);

    public static IReadOnlyList<Excuse> All { get; } =
    [
        StrandedLastVoter, OrphanedTimeline, QuorumChanged, UndecidedHistory, RepeatedRequestId, HalfAppliedLease, LeftoverDamage,
        ForgottenCheckpoint, ForwardedToken, DeniedWithoutLeader,
    ];
}
