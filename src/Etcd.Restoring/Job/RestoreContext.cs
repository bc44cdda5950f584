using Etcd.Archive;
using Etcd.Encryption;
using Etcd.Foundation.Files;

namespace Etcd.Restoring.Job;

/// <summary>What a <see cref="RestoreJob"/> shares with the reader of its source.</summary>
internal sealed record RestoreContext(
    RestoreJobRequest Request, IFileSystem Files, Keyring Keys, TimeProvider Clock, Action<string> Warn,
    IProgress<ArchiveProgress>? Progress)
{
    public ArchiveReplay Replay => new(Files, Keys, Clock, Warn, Progress);
}
