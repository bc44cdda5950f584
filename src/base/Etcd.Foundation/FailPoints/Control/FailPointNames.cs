namespace Etcd.Foundation.FailPoints.Control;

/// <summary>Every place that the program calls; a name that is not here cannot be set.</summary>
internal static class FailPointNames
{
    public static IReadOnlyList<string> All { get; } =
    [
        "afterCommit", "afterIsMemberExist", "afterStartDBTxn", "afterWritebackBuf", "applyAfterOpenSnapshot",
        "applyBeforeOpenSnapshot", "applyEntryError", "authAfterPublish", "authAfterReadCheck", "authBeforePublish",
        "beforeApplyOneConfChange", "beforeApplyOneEntryNormal", "beforeBucketPut",
        "beforeCheckpointInLeaseRenew", "beforeCommit", "beforeLookupWhenForwardLeaseTimeToLive", "beforeLookupWhenLeaseTimeToLive",
        "beforePublishing", "beforeRangeStreamChunk", "beforeSendWatchResponse", "beforeServeHTTPLeaseRenew", "beforeStartDBTxn",
        "beforeSyncDataPages", "beforeSyncMetaPage", "beforeWriteMetaError", "beforeWritebackBuf", "commitAfterPreCommitHook",
        "commitBeforePreCommitHook", "compactAfterAcquiredBatchTxLock", "compactAfterCommitBatch",
        "compactAfterCommitScheduledCompact", "compactAfterSetFinishedCompact", "compactBeforeCommitBatch",
        "compactBeforeCommitScheduledCompact", "compactBeforeSetFinishedCompact", "defragBeforeCopy", "defragBeforeRename",
        "defragOpenFileError", "defragdbFail", "lackOfDiskSpace", "mapError", "raftAfterApplySnap", "raftAfterSave",
        "raftAfterSaveSnap", "raftAfterWALRelease", "raftBeforeAdvance", "raftBeforeApplySnap", "raftBeforeFollowerSend",
        "raftBeforeLeaderSend", "raftBeforeSave", "raftBeforeSaveSnap", "raftBeforeWALSaveSnaphot", "raftDropHeartbeat",
        "resizeFileError", "walAfterSync", "walBeforeSync",
    ];
}
