using Etcd.Archive;
using Etcd.Encryption;
using Etcd.Restoring.Job;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes.Starting;

/// <summary>The backups that a pod's settings name, and what it needs to read them.</summary>
internal interface IBackupSources
{
    /// <summary>The cluster's own archive; empty for none.</summary>
    string ArchiveUrl { get; }

    /// <summary>The archive or snapshot file to restore if no pod has data; empty for none.</summary>
    string RestoreFrom { get; }

    MomentText Moment { get; }

    /// <summary>The number of the archive's newest timeline, if the restore may discard it; otherwise empty.</summary>
    string DiscardedTimeline => "";

    /// <inheritdoc cref="RestoreJobRequest.IsCopy"/>
    bool IsCopy => false;

    IObjectStore OpenStore(string url);

    /// <summary>Opens a store that waits for a busy bucket, because a restore that fails begins again.</summary>
    IObjectStore OpenPatientStore(string url, Action<string> warn) => OpenStore(url);

    Keyring OpenKeys();

    /// <summary>Looks for a backup that the settings do not name, before an empty cluster begins.</summary>
    /// <exception cref="BootException">There may be one.</exception>
    void CheckNoOtherBackup();
}
