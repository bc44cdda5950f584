using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Server;
using Etcd.Server.Boot;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Kubernetes.Starting;

/// <summary>Makes this pod the only member of a new cluster that has existing data.</summary>
/// <remarks>The record changes only when the new data is complete in a draft, so a source that cannot be read changes nothing.</remarks>
/// <param name="certificates">Null without <c>--ca-dir</c>.</param>
internal sealed class PodRestore(
    StatefulSet set, IBackupSources sources, PodCertificates? certificates, IFileSystem files, MemberOptions options, TimeProvider clock,
    Logger log)
{
    public bool HasBackup => sources.RestoreFrom.Length > 0;

    /// <summary>Whether the cluster's archive has data.</summary>
    /// <exception cref="JoinException">The archive cannot be read at present.</exception>
    public async Task<bool> IsArchivedAsync(CancellationToken cancellationToken)
    {
        sources.CheckNoOtherBackup();
        if (sources.ArchiveUrl.Length == 0)
            return false;
        try
        {
            using IObjectStore store = sources.OpenStore(sources.ArchiveUrl);
            return (await Timeline.ReadAllAsync(store, cancellationToken)).Count > 0;
        }
        catch (ArchiveException failure)
        {
            throw new JoinException(
                $"cannot tell whether the archive has a cluster's data: {failure.Message}", failure.Fix, Outcome.Unavailable);
        }
    }

    /// <summary>Restores the backup that the settings name.</summary>
    /// <exception cref="BootException">Nothing was restored.</exception>
    public async Task RestoreAsync(ClusterRecord record, CancellationToken cancellationToken)
    {
        string from = sources.RestoreFrom, url = RestoreSource.IsArchive(from) ? from : sources.ArchiveUrl;
        log.Info("no pod has data, so this one restores the cluster");
        try
        {
            using IObjectStore? store = url.Length > 0 ? sources.OpenPatientStore(url, warning => log.Warn(warning)) : null;
            using Keyring keys = sources.OpenKeys();
            // The old members are not dialled: their ports are open, but the pods there have said that they are empty.
            RestoreJobRequest request = RequestFor(sources.Moment.SourceOf(from, store, clock)) with { IsCopy = sources.IsCopy };
            RestoreReport report = await RunAsync(request, keys, record, cancellationToken);
            log.Info("restored the cluster", ("backup", from), ("moment", $"Restored {report.Data.DescribeMoment(clock.LocalTimeZone)}"));
        }
        catch (Exception problem) when (RestoreJob.Explain(problem) is { } known)
        {
            string fix = known.Fix.Length > 0 ? known.Fix : "correct the flags --statefulset-restore-*";
            // The job names the flags of commands, which a pod lacks.
            if (((string[])["--no-fence", "--copy", "--discard-later-writes"]).Any(flag => fix.Contains(flag, StringComparison.Ordinal)))
                fix += ". In a pod, --statefulset-restore-copy takes the place of those flags, and needs a new --archive-url";
            string inChart = !RestoreSource.IsArchive(from) ? ""
                : ". The chart has restore.at, restore.rev and restore.timeline; after a change of its values, delete the pods";
            throw new BootException($"cannot restore {Secrets.HideLogins(from)}: {known.Message}", fix + inChart, cause: problem);
        }
    }

    /// <summary>Turns the copied data of this pod's volume into a cluster with ids of its own, and no claim on the archive.</summary>
    /// <exception cref="BootException">The data is as it was.</exception>
    public async Task SeparateAsync(ClusterRecord record, CancellationToken cancellationToken)
    {
        log.Info("this pod has the newest of the copied volumes, so it begins a cluster of its own");
        await ThreadRules.MoveToPool();
        try
        {
            using Keyring keys = sources.OpenKeys();
            var source = SurvivorSource.InPlace(files, options.DataDirectory, options.WalDirectory, keys, cancellationToken);
            // The original's members are not marked as removed: one that reached this pod by a stale address would believe it.
            RestoreJobRequest request = RequestFor(source) with { IsCopy = true, KeepsMemberCertificates = true };
            RestoreReport report = await RunAsync(request, keys, record, cancellationToken);
            log.Info("the copy is a cluster of its own", LogField.Hex("cluster-id", report.ClusterId));
        }
        catch (Exception problem) when (RestoreJob.Explain(problem) is { } known)
        {
            throw new BootException(
                $"cannot make a cluster of this copy: {known.Message}",
                $"{known.Fix}. To use another pod's copy, delete this pod's volume claim, and then the pod", cause: problem);
        }
    }

    /// <summary>Puts the copied data back if a crash has interrupted <see cref="SeparateAsync"/>. The volume would look empty.</summary>
    /// <exception cref="BootException">Another process is restoring into the volume.</exception>
    public void UndoInterruption()
    {
        try
        {
            MemberReplacement.UndoInterruption(files, options.DataDirectory, options.WalDirectory);
        }
        catch (OfflineException problem)
        {
            throw new BootException(problem.Message, problem.Fix, cause: problem);
        }
    }

    private RestoreJobRequest RequestFor(RestoreSource source) =>
        new(source, options.DataDirectory, NewMembers.Alone(options.Name, options.PeerUrls, $"restored-{clock.GetUtcNow().UtcTicks}"))
        {
            WalDirectory = options.WalDirectory,
        };

    private async Task<RestoreReport> RunAsync(
        RestoreJobRequest request, Keyring keys, ClusterRecord record, CancellationToken cancellationToken)
    {
        using var job = new RestoreJob(request, files, keys, clock) { Warned = warning => log.Warn(warning) };
        RestoreReport report = await job.PrepareAsync(cancellationToken);
        if (request.Source is ArchiveMoment)
            await LaterHistory.RejectDiscardAsync(sources, report.Data.Plan!.Timeline, cancellationToken);
        ClusterAuthority? authority =
            certificates is null ? null : new CaChoice(clock) { Spare = certificates.ChooseCas(record) }.Choose(report.Setup).Authority;
        if (await job.FenceAsync(cancellationToken) is [_, ..] fenced)
            log.Info("fenced the old cluster", ("timelines", string.Join(',', fenced)));
        foreach (string undone in job.Undone)
            log.Warn(undone);
        // The record comes first. After a crash the pod repeats the restore, whereas data without its record would be another cluster's.
        record = record with { ClusterId = report.ClusterId, Authority = authority ?? record.Authority };
        await set.WriteRecordAsync(record, cancellationToken);
        await ThreadRules.MoveToPool();
        certificates?.Use(authority!);
        job.Complete();
        return report;
    }
}
