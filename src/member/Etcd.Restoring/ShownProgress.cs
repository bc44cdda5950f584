using Etcd.Archive;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Restoring.Job;

namespace Etcd.Restoring;

/// <summary>Shows on a command's progress line how far the reading of a backup has got.</summary>
internal sealed class ShownProgress(ProgressLine line) : IProgress<ArchiveProgress>
{
    /// <summary>Makes a job for this machine's disk and clock, whose progress and warnings are shown.</summary>
    public RestoreJob NewJob(RestoreJobRequest request, Keyring keys)
    {
        line.Show(() => request.Source switch
        {
            ArchiveMoment => "reading the archive's timelines",
            SnapshotSource => "copying the snapshot",
            _ => "copying the survivor's data",
        });
        return new RestoreJob(request, RealFileSystem.Instance, keys, TimeProvider.System) { Warned = line.Warn, Progress = this };
    }

    public void Report(ArchiveProgress value) => line.Show(() => value.Step switch
    {
        ArchiveStep.Base => $"reading a base: {ByteCount.Format((ulong)value.Done)} of {ByteCount.Format((ulong)value.Total)}",
        ArchiveStep.Index => "indexing the keys",
        _ => $"reading the log: segment {value.Done} of {value.Total}",
    });
}
