namespace Etcd.Simulation.Mutations;

/// <summary>Bugs that etcd once had, or nearly, planted to prove that the simulator finds them. In the rooms each is one call of
/// <see cref="Etcd.Foundation.FailPoints.Planted"/>, which only this build contains.</summary>
internal enum PlantedBug
{
    None,

    /// <summary>etcd 3.5.0 (issue 13766): the consistent index and the effects of its entries reach the disk in two transactions.</summary>
    IndexApartFromEffects,

    /// <summary>The opposite: the index is committed without the last writes.</summary>
    IndexAheadOfEffects,

    /// <summary>etcd 3.5.0 to 3.5.5 (pull request 14730): what is pending during a defragmentation is dropped, its index is kept.</summary>
    DefragmentationDropsPending,

    /// <summary>The copy of a defragmentation is put in place before it is durable.</summary>
    DefragmentationWithoutSync,

    /// <summary>Entries are acknowledged before the log is synced.</summary>
    LogWithoutSync,

    /// <summary>A new file of the log is written before its name is durable.</summary>
    CutWithoutDirectorySync,

    /// <summary>etcd before 3.5.16 (issues 18089 and 19179): a deletion at the compacted revision is removed.</summary>
    CompactionDropsTombstone,

    /// <summary>A watcher whose revision was compacted continues after the gap instead of being cancelled.</summary>
    WatchSkipsCompacted,

    /// <summary>etcd before 3.4.25 (issue 15220): progress is reported to watchers that are still behind.</summary>
    ProgressAheadOfEvents,

    /// <summary>A watch that starts in the past begins one revision too early.</summary>
    WatchRepeatsRevision,

    /// <summary>A watcher that catches up joins the others one revision too soon.</summary>
    WatchLosesRevisionCatchingUp,

    /// <summary>A member that has just started answers linearizable reads before it has applied its log.</summary>
    StaleReadAfterStart,

    /// <summary>A read of the past inside a transaction shows the present.</summary>
    TxnReadsPresent,

    /// <summary>A new leader lets leases run on with less than their TTL.</summary>
    LeaseEndsEarlyAfterPromotion,

    /// <summary>A renewal is acknowledged while an older checkpoint of its lease is on its way into the log.</summary>
    RenewalOvertakesCheckpoint,

    /// <summary>A new leader lets the leases that it finds run on for a day.</summary>
    LeaseNeverEndsAfterPromotion,

    /// <summary>A proposal that waits for a leader is made although its client was refused meanwhile.</summary>
    RefusedWriteComesBack,

    /// <summary>A client whose deadline passes is told that its write did not happen, although it is in the log.</summary>
    RepeatInvitedForLoggedWrite,

    /// <summary>A member forgets in a restart whom it has voted for.</summary>
    VoteNotDurable,

    /// <summary>After a crash a member serves serializable reads before it has applied again what it had shown.</summary>
    LocalReadAfterCrash,

    /// <summary>etcd before 3.4.27 (issue 15247): a leader that does not know yet that it was replaced revokes leases.</summary>
    StaleLeaderRevokes,

    /// <summary>A leader answers linearizable reads without asking whether it still leads.</summary>
    LeaderReadsWithoutQuorum,

    /// <summary>A linearizable read does not wait until the read index is applied.</summary>
    ReadBeforeApplied,

    /// <summary>etcd 3.3 (issue 9281): watchers on a member that gets a snapshot of the leader stay where they are.</summary>
    WatchersForgottenAtSnapshot,

    /// <summary>A member that starts on an empty disk votes under its old id, as in etcd.</summary>
    WipedMemberVotes,

    /// <summary>Members that begin with different data serve side by side, as in etcd.</summary>
    MembersAreNotCompared,

    /// <summary>The database commits entries that the member has applied ahead of its log.</summary>
    DatabaseAheadOfLog,

    /// <summary>The same, if the log has any entry at that index. It may be one that a later leader has replaced.</summary>
    DatabaseTrustsIndexOfLog,

    /// <summary>A follower acknowledges entries that it has only in memory.</summary>
    AcknowledgesBeforeSync,

    /// <summary>A candidate asks for votes before its term and its own vote are saved.</summary>
    CampaignsBeforeSync,

    /// <summary>A leader with a slow disk transfers leadership to whoever is there, and so does its successor.</summary>
    TransferWithoutEvidence,

    /// <summary>In a cluster that archives: a member that loses the race for a segment goes on as if it had written it.</summary>
    /// <remarks>It also ignores what it finds at the head before its next segment, which would otherwise set it right.</remarks>
    ArchiveIgnoresLostRace,

    /// <summary>In a cluster that encrypts: files with a former key are deleted before a snapshot has replaced them.</summary>
    OldFilesGoTooEarly,

    /// <summary>In a cluster that grows: the only voter skips the read barrier until it has applied the promotion of its learner.</summary>
    ReadsAloneDuringPromotion,

    /// <summary>A lost cluster is recovered from the first survivor, whatever the others have.</summary>
    RecoveryTakesAnySurvivor,

    /// <summary>In a managed cluster: a rotation drops the old CAs while a client still has a certificate of theirs.</summary>
    RotationDoesNotWaitForClients,

    /// <summary>With <c>--pods</c>: a recovered pod opens its peer port before it has read the record.</summary>
    PeerPortBeforeIdentity,

    /// <summary>A write is proposed again as soon as there is a new leader, which may still commit its first entry.</summary>
    ProposesAgainAtElection,

    /// <summary>A write is proposed again although a snapshot has arrived, which may hold it.</summary>
    ProposesAgainAfterSnapshot,

    /// <summary>A compaction that is applied, and whose client waits for its end, counts as lost.</summary>
    ProposesAppliedRequestAgain,

    /// <summary>A leader appends a repeated batch of writes although it has the first copy.</summary>
    LeaderTakesEveryRepeat,

    /// <summary>A write is proposed again although it went to a leader of Go's, which passes it on to its successor.</summary>
    ProposesAgainAfterGoLeader,

    /// <summary>etcd issue 20418: a read index is asked for again under its first context.</summary>
    ReadContextReused,

    /// <summary>Raft is not told of membership changes.</summary>
    RaftKeepsItsFirstMembers,

    /// <summary>A transaction that has read records never lets go of their pages.</summary>
    ResponseKeepsItsPages,

    /// <summary>The time of leases runs on while the leader applies nothing, and so takes no renewals.</summary>
    StalledLeaderExpiresLeases,

    /// <summary>A candidate whose lease has expired while it waited is told that it leads.</summary>
    ExpiredCandidateWins,

    /// <summary>A simple token stays valid when its user gets another password.</summary>
    TokenSurvivesPasswordChange,

    /// <summary>Once the member begins to count, it rejects every user who has a share.</summary>
    ShareIsZero,
}
