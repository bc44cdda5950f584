using Etcd.Archive;
using Etcd.Encryption;
using Etcd.Foundation.Files;

namespace Etcd.Restoring.Job;

/// <summary>What a <see cref="RestoreJob"/> shares with the reader of its source.</summary>
internal sealed record RestoreContext(
    RestoreJobRequest Request, IFileSystem Files, Keyring Keys, TimeProvider Clock, Action<string> Warn,
    IProgress<ArchiveProgress>? Progress)
{
    /// <summary>Gets each part of the job that could not be done, with what the operator must do instead.</summary>
    public required Action<string> LeaveUndone { get; init; }

    public ArchiveReplay Replay => new(Files, Keys, Clock, Warn, Progress);
}
