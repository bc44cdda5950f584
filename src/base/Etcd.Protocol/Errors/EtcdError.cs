namespace Etcd.Protocol.Errors;

/// <summary>Every refusal that a client can see: gRPC code and exact text, which clients compare letter by letter.</summary>
/// <remarks>Source: docs/formats/api.md#errors. Refusals are values, never exceptions, where every member must reach the same
/// answer.</remarks>
public sealed record EtcdError(StatusCode Code, string Message)
{
    private const string Prefix = "etcdserver: ";

    // Canceled
    public static readonly EtcdError WatchCanceled = new(StatusCode.Canceled, Prefix + "watch canceled");
    public static readonly EtcdError RequestCanceled = new(StatusCode.Canceled, Prefix + "request canceled");

    // InvalidArgument
    public static readonly EtcdError EmptyKey = new(StatusCode.InvalidArgument, Prefix + "key is not provided");
    public static readonly EtcdError KeyNotFound = new(StatusCode.InvalidArgument, Prefix + "key not found");
    public static readonly EtcdError ValueProvided = new(StatusCode.InvalidArgument, Prefix + "value is provided");
    public static readonly EtcdError LeaseProvided = new(StatusCode.InvalidArgument, Prefix + "lease is provided");
    public static readonly EtcdError TooManyOps = new(StatusCode.InvalidArgument, Prefix + "too many operations in txn request");
    public static readonly EtcdError DuplicateKey = new(StatusCode.InvalidArgument, Prefix + "duplicate key given in txn request");
    public static readonly EtcdError InvalidClientApiVersion = new(StatusCode.InvalidArgument, Prefix + "invalid client api version");
    public static readonly EtcdError InvalidSortOption = new(StatusCode.InvalidArgument, Prefix + "invalid sort option");
    public static readonly EtcdError MemberBadUrls = new(StatusCode.InvalidArgument, Prefix + "given member URLs are invalid");
    public static readonly EtcdError RequestTooLarge = new(StatusCode.InvalidArgument, Prefix + "request is too large");
    public static readonly EtcdError UserEmpty = new(StatusCode.InvalidArgument, Prefix + "user name is empty");
    public static readonly EtcdError RoleEmpty = new(StatusCode.InvalidArgument, Prefix + "role name is empty");
    public static readonly EtcdError AuthFailed = new(StatusCode.InvalidArgument, Prefix + "authentication failed, invalid user ID or password");
    public static readonly EtcdError PermissionNotGiven = new(StatusCode.InvalidArgument, Prefix + "permission not given");
    public static readonly EtcdError InvalidAuthManagement = new(StatusCode.InvalidArgument, Prefix + "invalid auth management");
    public static readonly EtcdError AuthOldRevision = new(StatusCode.InvalidArgument, Prefix + "revision of auth store is old");
    public static readonly EtcdError WrongDowngradeVersionFormat = new(StatusCode.InvalidArgument, Prefix + "wrong downgrade target version format");
    public static readonly EtcdError InvalidDowngradeTargetVersion = new(StatusCode.InvalidArgument, Prefix + "invalid downgrade target version");

    // NotFound
    public static readonly EtcdError LeaseNotFound = new(StatusCode.NotFound, Prefix + "requested lease not found");
    public static readonly EtcdError MemberNotFound = new(StatusCode.NotFound, Prefix + "member not found");

    // PermissionDenied
    public static readonly EtcdError PermissionDenied = new(StatusCode.PermissionDenied, Prefix + "permission denied");

    // ResourceExhausted
    public static readonly EtcdError NoSpace = new(StatusCode.ResourceExhausted, Prefix + "mvcc: database space exceeded");

    /// <summary>Ours alone: the disk of the database is full, whatever is left of the quota. Etcd's process ends then.</summary>
    public static readonly EtcdError DiskFull = new(StatusCode.ResourceExhausted, Prefix + "no space left on device");

    // FailedPrecondition
    public static readonly EtcdError LeaseExists = new(StatusCode.FailedPrecondition, Prefix + "lease already exists");
    public static readonly EtcdError MemberExists = new(StatusCode.FailedPrecondition, Prefix + "member ID already exist");
    public static readonly EtcdError PeerUrlExists = new(StatusCode.FailedPrecondition, Prefix + "Peer URLs already exists");
    public static readonly EtcdError MemberNotLearner = new(StatusCode.FailedPrecondition, Prefix + "can only promote a learner member");
    public static readonly EtcdError LearnerNotReady = new(StatusCode.FailedPrecondition, Prefix + "can only promote a learner member which is in sync with leader");
    public static readonly EtcdError TooManyLearners = new(StatusCode.FailedPrecondition, Prefix + "too many learner members in cluster");
    public static readonly EtcdError ClusterIdMismatch = new(StatusCode.FailedPrecondition, Prefix + "cluster ID mismatch");
    public static readonly EtcdError RootUserNotExist = new(StatusCode.FailedPrecondition, Prefix + "root user does not exist");
    public static readonly EtcdError RootRoleNotExist = new(StatusCode.FailedPrecondition, Prefix + "root user does not have root role");
    public static readonly EtcdError UserAlreadyExists = new(StatusCode.FailedPrecondition, Prefix + "user name already exists");
    public static readonly EtcdError UserNotFound = new(StatusCode.FailedPrecondition, Prefix + "user name not found");
    public static readonly EtcdError RoleAlreadyExists = new(StatusCode.FailedPrecondition, Prefix + "role name already exists");
    public static readonly EtcdError RoleNotFound = new(StatusCode.FailedPrecondition, Prefix + "role name not found");
    public static readonly EtcdError RoleNotGranted = new(StatusCode.FailedPrecondition, Prefix + "role is not granted to the user");
    public static readonly EtcdError PermissionNotGranted = new(StatusCode.FailedPrecondition, Prefix + "permission is not granted to the role");
    public static readonly EtcdError AuthNotEnabled = new(StatusCode.FailedPrecondition, Prefix + "authentication is not enabled");
    public static readonly EtcdError NotLeader = new(StatusCode.FailedPrecondition, Prefix + "not leader");
    public static readonly EtcdError BadLeaderTransferee = new(StatusCode.FailedPrecondition, Prefix + "bad leader transferee");
    public static readonly EtcdError DowngradeInProcess = new(StatusCode.FailedPrecondition, Prefix + "cluster has a downgrade job in progress");
    public static readonly EtcdError NoInflightDowngrade = new(StatusCode.FailedPrecondition, Prefix + "no inflight downgrade job");
    public static readonly EtcdError NotCapable = new(StatusCode.FailedPrecondition, Prefix + "not capable");

    /// <summary>Ours. The text has the cause, because Go's clients show nothing else.</summary>
    public static readonly EtcdError Fenced =
        new(StatusCode.FailedPrecondition, Prefix + "cluster is fenced: a restored cluster has replaced it");
    public static readonly EtcdError NotSupportedForLearner = new(StatusCode.FailedPrecondition, Prefix + "rpc not supported for learner");
    public static readonly EtcdError ClusterVersionNotFoundDuringDowngrade = new(StatusCode.FailedPrecondition, Prefix + "cluster version not found during downgrade");

    // OutOfRange
    public static readonly EtcdError Compacted = new(StatusCode.OutOfRange, Prefix + "mvcc: required revision has been compacted");
    public static readonly EtcdError FutureRevision = new(StatusCode.OutOfRange, Prefix + "mvcc: required revision is a future revision");
    public static readonly EtcdError LeaseTtlTooLarge = new(StatusCode.OutOfRange, Prefix + "too large lease TTL");

    // Unavailable
    public static readonly EtcdError NoLeader = new(StatusCode.Unavailable, Prefix + "no leader");
    public static readonly EtcdError LeaderChanged = new(StatusCode.Unavailable, Prefix + "leader changed");
    public static readonly EtcdError Stopped = new(StatusCode.Unavailable, Prefix + "server stopped");
    public static readonly EtcdError Timeout = new(StatusCode.Unavailable, Prefix + "request timed out");
    public static readonly EtcdError TimeoutDueToLeaderFail = new(StatusCode.Unavailable, Prefix + "request timed out, possibly due to previous leader failure");
    public static readonly EtcdError TimeoutDueToConnectionLost = new(StatusCode.Unavailable, Prefix + "request timed out, possibly due to connection lost");
    public static readonly EtcdError TimeoutWaitAppliedIndex = new(StatusCode.Unavailable, Prefix + "request timed out, waiting for the applied index took too long");
    public static readonly EtcdError Unhealthy = new(StatusCode.Unavailable, Prefix + "unhealthy cluster");

    /// <summary>The call has had no effect, and another member may take it at once: Go's clients send a write to another member only if they read these words.</summary>
    public static readonly EtcdError NotReady = new(StatusCode.Unavailable, "there is no connection available");

    /// <summary>Ours. Another member has the record, and this one may have it again soon.</summary>
    public static readonly EtcdError DatabaseDamaged = new(StatusCode.Unavailable, Prefix + "the database of this member is damaged");

    // DataLoss

    /// <summary>Ours. No member has the record.</summary>
    public static readonly EtcdError RecordDamaged = new(StatusCode.DataLoss, Prefix + "a stored record is damaged");
    public static readonly EtcdError Corrupt = new(StatusCode.DataLoss, Prefix + "corrupt cluster");

    // Unauthenticated
    public static readonly EtcdError InvalidAuthToken = new(StatusCode.Unauthenticated, Prefix + "invalid auth token");

    // Unknown
    public static readonly EtcdError NotEnoughStartedMembers = new(StatusCode.Unknown, Prefix + "re-configuration failed due to not enough started members");
    public static readonly EtcdError TooManyRequests = new(StatusCode.Unknown, Prefix + "too many requests");

    // Only this server has these (docs/reference/limits.md#memory).
    public static readonly EtcdError AnswerTooLarge = new(StatusCode.ResourceExhausted, Prefix + "the answer has too many keys for this member's memory; read the range in pages, with a limit and in key order");
    public static readonly EtcdError KeptValuesTooLarge = new(StatusCode.ResourceExhausted, Prefix + "the values that this transaction writes again (ignore_value) are too large for this member's memory; put fewer keys at once");
    public static readonly EtcdError AuditUnavailable =
        new(StatusCode.Unavailable, Prefix + "this member cannot write its audit log, so the request was not carried out");

    /// <summary>The caller's certificate has expired or was revoked since its connection began.</summary>
    public static EtcdError CertificateEnded(string cause) => new(
        StatusCode.FailedPrecondition,
        $"{Prefix}the certificate of this connection is no longer valid: {cause}; "
            + "connect again with a valid one. For a new one, root runs: etcdctl client add NAME");
    public static readonly EtcdError EventsCompacted = new(StatusCode.Unavailable, Prefix + "a compaction has removed events before this client had read them; watch again from the last revision that arrived");
    public static readonly EtcdError EventsReadTooSlowly = new(StatusCode.Unavailable, Prefix + "unread events take too much of this member's memory; watch again from the last revision that arrived");
    public static readonly EtcdError DeletionTooLarge = new(StatusCode.ResourceExhausted, Prefix + "the deletion has too many keys for this member's memory; delete the range in parts");
    public static readonly EtcdError V2MemoryFull = new(StatusCode.ResourceExhausted, Prefix + "this member's memory has no room for the write; the v2 store keeps all its keys and its last 1000 changes there; give the member more memory");
    public static readonly EtcdError V2StoreFull = new(StatusCode.ResourceExhausted, Prefix + "with this write the v2 store would be too large to be saved; it holds all its keys and its last 1000 changes; delete keys, and write smaller values");
    public static readonly EtcdError MemoryFull = new(StatusCode.ResourceExhausted, Prefix + "keys, revisions, leases, users and roles fill this member's memory; delete some and compact, or give the member more memory");
    public static readonly EtcdError TooManyLargeRequests = new(StatusCode.ResourceExhausted, Prefix + "too many large requests at once for this member's memory; try again with fewer, or give the member more memory");
    public static readonly EtcdError TooManyCalls = new(StatusCode.ResourceExhausted, Prefix + "too many open calls for this member's memory; end some, or give the member more memory");
    public static readonly EtcdError RequestSentTooSlowly = new(StatusCode.ResourceExhausted, Prefix + "the client sent its large request too slowly while others waited for the memory; try again");
    public static readonly EtcdError AnswerReadTooSlowly = new(StatusCode.ResourceExhausted, Prefix + "the client read its answer too slowly");
    public static readonly EtcdError UnknownMethod = new(StatusCode.Unknown, Prefix + "unknown method");
    public static readonly EtcdError LeaderTransferTimeout = new(StatusCode.Unknown, Prefix + "request timed out, leader transfer took too long");

    // Without etcd's prefix
    public static readonly EtcdError DeadlineExceeded = new(StatusCode.DeadlineExceeded, "context deadline exceeded");
    public static readonly EtcdError ProposalDropped = new(StatusCode.Unknown, "raft proposal dropped");
    public static readonly EtcdError PasswordForNoPasswordUser = new(StatusCode.Unknown, "auth: authentication failed, password was given for no password user");
    public static readonly EtcdError PasswordTooLong = new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes");
    public static readonly EtcdError VerifyOnlyKey = new(StatusCode.Unknown, "auth: token signing attempted with verify-only key");
    public static readonly EtcdError ElectionNoLeader = new(StatusCode.Unknown, "election: no leader");
    public static readonly EtcdError ElectionNotLeader = new(StatusCode.Unknown, "election: not leader");
    public static readonly EtcdError ElectionLeaderKeyMissing = new(StatusCode.Unknown, "\"leader\" field must be provided");
    public static readonly EtcdError RangeStreamCustomSort = new(StatusCode.Unimplemented, "RangeStream does not support custom sort orders");
    public static readonly EtcdError RangeStreamRevisionFilter = new(StatusCode.Unimplemented, "RangeStream does not support revision filters");

    /// <summary>Ours alone: etcd never lets such a member into the cluster.</summary>
    public static EtcdError V2NotUnderstood(string memberName, string version) => new(
        StatusCode.FailedPrecondition,
        $"{Prefix}member {memberName} runs etcd {version}, which stops for ever when it meets a v2 write: etcd removed the v2 API in 3.6. Remove that member or replace it, or use the v3 API");

    // Reasons inside a watch response; they travel as text, not as a status
    public const string DuplicateWatchId = "mvcc: duplicate watch ID provided on the WatchStream";
    public const string EmptyWatchRange = "mvcc: watcher range is empty";
    public const string TooManyWatches = "mvcc: too many watches for this member's memory; cancel some, or give the member more memory";
}
