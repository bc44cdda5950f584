using Etcd.Archive.Recovery;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Server.Boot;
using Etcd.Store.Backend;
using Etcd.Store.Comparing;
using Etcd.Wal;

namespace Etcd.App.Commands.Rehearse;

/// <summary>Chooses where the replay of the member's log begins, runs it, and compares the result with the member's database.</summary>
internal sealed class LogTrial(RunningMember member, MemberClient client, ScratchFolder scratch, ProgressLine progress)
{
    private readonly Snapshots _snapshots = new(client, progress, scratch.Cancellation);
    private readonly string _theirs = scratch.Combine("go.db");

    /// <summary>The database that this server writes.</summary>
    public string Ours { get; } = scratch.Combine("ours.db");

    /// <exception cref="BootException">No replay is possible.</exception>
    public async Task<ReplayComparison> RunAsync(FlagSet flags)
    {
        string snapshot = flags.Text(RehearseCommand.Snapshot);
        if (snapshot.Length > 0)
            _snapshots.Copy(snapshot, Ours);
        else if (flags.IsChanged(RehearseCommand.Duration) || !HasWholeLog())
            await RecordAsync(flags.Duration(RehearseCommand.Duration));
        await _snapshots.DownloadAsync(_theirs);
        if (snapshot.Length > 0 && !_snapshots.AreOfOneCluster(Ours, _theirs))
            throw new BootException($"{snapshot} is a snapshot of another cluster, or from before a restore", Snapshots.OtherSnapshotFix);
        return Replay(hasGivenSnapshot: snapshot.Length > 0);
    }

    /// <summary>Compares the keys of another database with the member's, up to a revision.</summary>
    public Difference? CompareKeys(string path, long lastRevision)
    {
        progress.Show(static () => "comparing the databases again");
        var opener = new OfflineDatabase(RealFileSystem.Instance, OfflineDatabase.DefaultLockTimeout, scratch.Cancellation);
        using BoltDatabase otherFile = opener.Read(path), theirFile = opener.Read(_theirs);
        using BoltReadTransaction other = otherFile.BeginRead(), theirs = theirFile.BeginRead();
        return new KeyComparison(other, theirs, scratch.Cancellation).Run(lastRevision);
    }

    private static ulong IndexOf(string database) => StoredPosition.Read(RealFileSystem.Instance, database).Index;

    private bool HasWholeLog()
    {
        progress.Show(static () => "reading the member's log");
        using RunningLog? log = member.OpenLog(after: 0);
        try
        {
            return log is not null && log.Read().TakeWhile(_ => !scratch.Cancellation.IsCancellationRequested)
                .Any(entry => entry.Index >= client.Status.RaftAppliedIndex);
        }
        catch (CorruptException damage)
        {
            throw new BootException($"the member's log is damaged: {damage.Message}", "replace this member before the move", cause: damage);
        }
    }

    private async Task RecordAsync(TimeSpan duration)
    {
        await _snapshots.DownloadAsync(Ours);
        long began = TimeProvider.System.GetTimestamp();
        progress.Show(() =>
            $"waiting for writes: {TimeProvider.System.GetElapsedTime(began).TotalSeconds:0} of {duration.TotalSeconds:0} s");
        await Task.Delay(duration, scratch.Cancellation);
    }

    private ReplayComparison Replay(bool hasGivenSnapshot)
    {
        string fix = hasGivenSnapshot ? Snapshots.OtherSnapshotFix : "repeat this with --duration=5s";
        string hint = hasGivenSnapshot ? Snapshots.RestoreHint : "";
        (ulong first, ulong last) = (IndexOf(Ours), IndexOf(_theirs));
        using RunningLog log = member.OpenLog(first) ?? throw new BootException(
            $"the member's log does not reach back to the earlier snapshot: it has purged entry {first + 1}", fix);
        var replay = new ComparedReplay(RealFileSystem.Instance, Ours, _theirs, scratch.Cancellation)
        {
            MinimumLeaseSeconds = member.Options.Member.MinimumLeaseSeconds,
            MaxLearners = member.Options.Member.MaxLearners,
        };
        progress.Show(() => replay.Index <= first ? "indexing the keys"
            : replay.Index < last ? $"replaying the log: entry {replay.Index - first} of {last - first}"
            : "comparing the databases");
        try
        {
            return replay.Run(log.Read()) ?? throw new BootException(
                $"the member's log lacks entry {replay.Index + 1}: a snapshot has replaced it, or the log is damaged there", fix);
        }
        catch (Exception failure) when (failure is InvariantException or CorruptException)
        {
            throw new BootException(
                $"this server cannot go on after entry {replay.Index}: {failure.Message}",
                $"{hint}do not move this member; rehearse on another one, and report it if that fails too", cause: failure);
        }
    }
}
