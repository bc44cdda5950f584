using Etcd.Audit.Writing;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Foundation.Diagnostics;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Server.Archiving;
using Etcd.Server.Autopilot;
using Etcd.Server.Boot;
using Etcd.Server.Encrypting;
using Etcd.Server.Lifecycle;
using Etcd.Server.Workers;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server;

/// <summary>How one member is set up. Times are real times; the member turns them into ticks.</summary>
/// <remarks>Flags put their values here directly (<c>ServerOptions.Member</c> of Etcd.Hosting).</remarks>
public sealed record MemberOptions
{
    /// <summary>Version that this program reports and that limits which data directories it opens.</summary>
    public const string ServerVersion = "3.7.1";

    /// <summary>X.Y.0 of <see cref="ServerVersion"/>: the highest cluster version that this program understands.</summary>
    public static ClusterVersion OwnVersion { get; } = new(3, 7, 0);

    public string Name { get; set; } = "default";

    public string DataDirectory { get; set; } = "";

    /// <summary>Empty: <c>member/wal</c> in the data directory.</summary>
    public string WalDirectory { get; set; } = "";

    /// <summary>What other members are told (<c>--initial-advertise-peer-urls</c>).</summary>
    public IReadOnlyList<string> PeerUrls { get; set; } = [];

    /// <summary>What clients are told (<c>--advertise-client-urls</c>).</summary>
    public IReadOnlyList<string> ClientUrls { get; set; } = [];

    /// <summary><c>name=url,name=url</c>; read only when the member boots for the first time.</summary>
    public string InitialCluster { get; set; } = "";

    public string InitialClusterToken { get; set; } = "etcd-cluster";

    /// <summary>Asked for the other first members; <see cref="InitialCluster"/> then has only this one. Null: it has all.</summary>
    public IClusterDiscovery? ClusterDiscovery { get; set; }

    /// <summary>The cluster runs already: join it instead of starting a new one.</summary>
    public bool JoinExisting { get; set; }

    /// <summary>The id under which a member that joins was added; 0 to find it by its peer URLs. With an id,
    /// <see cref="InitialCluster"/> need not be complete: it only says whom to ask.</summary>
    public ulong AssignedId { get; set; }

    /// <summary>Writes the fixes that depend on how the member is deployed.</summary>
    public Advice Advice { get; init; } = Advice.Plain;

    /// <summary>A start deletes a log that no other member relies on, because the deployment then gets the member a new id.</summary>
    public bool DiscardsUnusedLog { get; init; }

    /// <summary>A record outside the data directory says that the member has served: an empty directory is a loss.</summary>
    public bool HasServed { get; init; }

    /// <summary>The jobs that have begun before the member, and to which it adds its own. Null if there are none.</summary>
    internal Jobs? Jobs { get; init; }

    /// <summary>Called once the data directory has shown whose it is, before the member connects to anybody. It throws to end the
    /// start.</summary>
    internal Func<DataIdentity, Task> CheckIdentityAsync { get; init; } = static _ => Task.CompletedTask;

    /// <summary>The peer URL that the member has left for good, by its operator's word; empty for none.</summary>
    public string MovedFrom { get; set; } = "";

    /// <summary>Make this member the only one of a new cluster that has its data.</summary>
    public bool ForceNewCluster { get; set; }

    /// <summary>Refuse membership changes that could cost the cluster its quorum.</summary>
    public bool StrictReconfigCheck { get; set; } = true;

    /// <summary>Compare the key space with the other members before serving.</summary>
    public bool InitialCorruptCheck { get; set; } = true;

    /// <summary>Of a slow disk that has other work, too.</summary>
    internal long LeastHashBytesPerSecond { get; init; } = 20_000_000;

    /// <summary>A hash reads the whole database, so a fixed time limit would fail every large one.</summary>
    internal TimeSpan TimeToHash(long databaseBytes) => TimeSpan.FromSeconds(databaseBytes / LeastHashBytesPerSecond);

    /// <summary>How often the leader compares its key space with the others'; zero is never.</summary>
    public TimeSpan CorruptCheckInterval { get; set; } = TimeSpan.FromHours(12);

    /// <summary>How often the leader compares the hashes that compactions left; zero is never.</summary>
    public TimeSpan CompactHashCheckInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Keep checksums of the database, and verify whatever is read from it.</summary>
    public bool KeepsChecksums { get; set; } = true;

    /// <summary>Replace a damaged database by that of another member, or correct it, without being asked.</summary>
    public bool RepairsItself { get; set; } = true;

    /// <summary>Says why a managed member could not write its certificates; null if it could.</summary>
    public Func<string?> FindCertificateFailure { get; init; } = static () => null;

    /// <summary>Time between two steps of the scrubber; zero is never.</summary>
    public TimeSpan ScrubInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Keep the cluster version that an older etcd recorded instead of raising it to ours.</summary>
    public bool HoldClusterVersion { get; set; } = true;

    /// <summary>The operator has given <c>--enable-v2</c>, and so accepts that a v2 write closes the way back to Go's etcd 3.6
    /// and later.</summary>
    public bool IsV2Explicit { get; set; }

    /// <summary>The highest cluster version that this member sets while it leads.</summary>
    public ClusterVersion MaxClusterVersion { get; set; } = OwnVersion;

    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(100);

    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    public bool PreVote { get; set; } = true;

    /// <summary>Followers campaign without waiting for an election timeout when the leader's machine rejects their connections.</summary>
    public bool ElectsWhenLeaderExits { get; set; } = true;

    /// <summary>When the leader changes, reads are sent to the next one, and so are writes that are provably lost. A write that
    /// a broken connection may have lost is repeated.</summary>
    public bool WaitsForNextLeader { get; set; } = true;

    /// <summary>The member applies what a quorum has saved without waiting for its own disk (docs/adr/0075).</summary>
    public bool ServesAheadOfDisk { get; set; } = true;

    /// <summary>The leader hands over to a member that reaches more members, is much healthier, or has a higher priority
    /// (docs/adr/0076).</summary>
    public bool ChoosesLeader { get; set; } = true;

    /// <summary>Among equally healthy members, the one with the highest number leads.</summary>
    public int LeaderPriority { get; set; }

    /// <summary>The older switch for <see cref="ChoosesLeader"/>. Both must be on.</summary>
    public bool TransfersLeadershipOnSlowDisk { get; set; } = true;

    internal bool MovesLeaderByRule => ChoosesLeader && TransfersLeadershipOnSlowDisk;

    /// <summary>A leader keeps the log's segments for a member that is away, and sends it their entries if that is cheaper than a snapshot.
    /// Otherwise segments serve only to continue after a snapshot.</summary>
    public bool CatchesUpFromDisk { get; set; } = true;

    /// <summary>A sole voter campaigns at once instead of waiting for an election timeout.</summary>
    public bool InitialElectionTickAdvance { get; set; } = true;

    /// <summary>A batch of entries that takes longer to apply is logged.</summary>
    public TimeSpan WarningApplyDuration { get; set; } = TimeSpan.FromMilliseconds(100);

    public int MaxLearners { get; set; } = 1;

    /// <summary>Applied entries between two snapshots on disk.</summary>
    public ulong SnapshotCount { get; set; } = 10_000;

    /// <summary>Entries older than the snapshot that stay in memory, for slow followers.</summary>
    public ulong SnapshotCatchUpEntries { get; set; } = 5000;

    /// <summary>Most memory for raft's entries, from their proposal to the commit of the database; <c>LogLimits</c> divides it. With large values it
    /// fills up long before <see cref="SnapshotCount"/> and <see cref="SnapshotCatchUpEntries"/> are reached.</summary>
    /// <remarks>A small heap lowers it. Called for each entry, from several threads: it must be cheap and take no lock.</remarks>
    public Func<long> LogBudget { get; set; } = static () => 4L << 30;

    /// <summary>Reads the CPU limit of the member's process; null if it has none.</summary>
    public Func<CpuLimit?> ReadCpuLimit { get; set; } = static () => null;

    /// <summary>What <see cref="IMember.Memory"/> has to give at the start.</summary>
    public long HeapBytes { get; set; } = MemoryAccountant.Unlimited;

    /// <summary>Size at which a file of the write-ahead log is closed and the next one begun.</summary>
    public long WalSegmentBytes { get; set; } = WalOptions.DefaultSegmentBytes;

    /// <summary>Applying an entry takes a follower about as long as receiving so much of a snapshot.</summary>
    public long EntryCostBytes { get; set; } = 1024;

    /// <summary>So much of a snapshot's database is sent, and repeated, at a time.</summary>
    public int SnapshotPartBytes { get; set; } = Snapshots.SnapshotPart.MostBytes;

    /// <summary>The clock by which leases expire, for tests of applications; null: the member's own.</summary>
    public TimeProvider? LeaseClock { get; set; }

    public int MaxSnapshotFiles { get; set; } = 5;

    public int MaxWalFiles { get; set; } = 5;

    /// <summary>How the database batches and bounds its work.</summary>
    public BackendOptions Backend { get; init; } = new();

    public ArchiveOptions Archive { get; init; } = new();

    public AutopilotOptions Autopilot { get; init; } = new();

    public AuditOptions Audit { get; init; } = new();

    /// <summary>Empty unless the member encrypts its files. One member's own: the member sets its current key.</summary>
    public Keyring Keys { get; set; } = Keyring.None;

    /// <summary>Free bytes in the database that are worth giving back while the member runs, if nobody needed them for a
    /// <see cref="SurplusWindow"/>; zero is never.</summary>
    public long LeastSurplusBytes { get; set; } = 32L << 20;

    public TimeSpan SurplusWindow { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Free bytes in the database at which a start defragments it; zero is never.</summary>
    public long BootDefragmentationBytes { get; set; }

    public int MaxRequestBytes { get; set; } = 1_572_864;

    public int CompactionBatchLimit { get; set; } = 1000;

    /// <summary>The pause between two batches of a compaction. Unless it is set, the pause ends sooner after a short batch.</summary>
    public TimeSpan CompactionSleepInterval
    {
        get;
        set => (field, IsCompactionSleepGiven) = (value, true);
    } = TimeSpan.FromMilliseconds(10);

    internal bool IsCompactionSleepGiven { get; private set; }

    /// <summary>History to keep by itself; zero is off.</summary>
    public TimeSpan AutoCompactionPeriod { get; set; }

    /// <summary>Revisions to keep by itself; zero is off.</summary>
    public long AutoCompactionRevisions { get; set; }

    public bool UnsafeNoFsync { get; set; }

    /// <summary><c>simple</c>, <c>jwt,option=value,…</c>, or empty for no tokens at all.</summary>
    public string AuthToken { get; set; } = "simple";

    /// <summary>Of the private key in <see cref="AuthToken"/>.</summary>
    public KeyProtection KeyProtection { get; set; } = KeyProtection.None;

    /// <summary>Null without <c>--seal-keys</c>.</summary>
    public ResealKeys? ResealKeys { get; init; }

    /// <summary>Idle time that ends a simple token.</summary>
    public TimeSpan TokenTtl { get; set; } = TimeSpan.FromSeconds(300);

    public int BcryptCost { get; set; } = 10;

    /// <summary>Flags with which <c>etcdctl</c> reaches a cluster that has this member's TLS settings; for messages that show commands.</summary>
    public string ClientToolFlags { get; set; } = "";

    /// <summary>Runs the member's loops: on threads, or turn by turn under the simulator.</summary>
    public IExecutor Executor { get; set; } = ThreadExecutor.Instance;

    /// <summary>How long a client waits for its proposal at most: 5 s + 2 × election timeout.</summary>
    public TimeSpan RequestTimeout => TimeSpan.FromSeconds(5) + 2 * ElectionTimeout;

    /// <summary>How often the remaining time of long leases is logged. Only tests and the simulator change it.</summary>
    public TimeSpan LeaseCheckpointInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>A lease must outlive an election.</summary>
    public long MinimumLeaseSeconds => (long)Math.Ceiling(1.5 * ElectionTimeout.TotalSeconds);

    public int ElectionTicks => (int)(ElectionTimeout / HeartbeatInterval);

    public string MemberDirectory => Path.Combine(DataDirectory, MemberLayout.Member);

    public string SnapDirectory => Path.Combine(MemberDirectory, MemberLayout.Snap);

    public string DatabasePath => Path.Combine(SnapDirectory, MemberLayout.Database);

    // These two are not in the folder of the database, where Go's etcd warns of files that it does not know.
    public string ChecksumPath => Path.Combine(MemberDirectory, MemberLayout.Checksums);

    /// <summary>Null if the member keeps no checksums.</summary>
    internal string? KeptChecksumPath => KeepsChecksums ? ChecksumPath : null;

    public string DamagedDatabasePath => Path.Combine(MemberDirectory, MemberLayout.DamagedDatabase);

    /// <summary>Has the audit log's signing key and last checkpoint.</summary>
    public string AuditDirectory => Path.Combine(DataDirectory, MemberLayout.Audit);

    public string LogDirectory => WalDirectory.Length > 0 ? WalDirectory : Path.Combine(MemberDirectory, MemberLayout.Wal);
}
