using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>The first start after <c>snapshot restore</c>, which is often given another <c>--wal-dir</c> than the member: the restored
/// log is put where the member looks for it, and a log from before the restore is rejected. Its entries would undo the restore.</summary>
internal sealed class RestoredLog(IFileSystem files, MemberOptions options, Logger log)
{
    /// <summary>Before anything else reads or changes the member's files.</summary>
    /// <exception cref="BootException">The log directory has an older log.</exception>
    public void PutInPlace()
    {
        string wanted = options.LogDirectory, usual = StartSurvey.UsualLogDirectory(options);
        bool hasLog = WriteAheadLog.Exists(files, wanted);
        if (files.ResolvePath(wanted) != files.ResolvePath(usual) && ReadUnused(usual) is { } restored
            && StoredPosition.Read(files, options.DatabasePath).Index <= restored.Index)
        {
            // The same log is there if an earlier start ended between copying and deleting.
            if (hasLog && ReadUnused(wanted) != restored)
                throw OldLog(options, $"the restored log in {usual} is then moved there");
            if (!hasLog)
                WriteAheadLog.Copy(files, usual, wanted);
            WriteAheadLog.Delete(files, usual);
            log.Info("moved the restored write-ahead log to the folder of --wal-dir", ("from", usual), ("to", wanted));
        }
        else if (hasLog && files.FileExists(Path.Combine(options.SnapDirectory, SnapshotDirectory.RestoredMark))
            && ReadUnused(wanted) is null)
        {
            throw OldLog(options, "give the member the --wal-dir that the restore was given");
        }
    }

    /// <param name="then">How the restored log gets into use.</param>
    public static BootException OldLog(MemberOptions options, string then)
    {
        string folder = Path.TrimEndingDirectorySeparator(options.LogDirectory);
        string aside = Path.Combine(folder, MemberLayout.BeforeRestore);
        return new BootException(
            $"{options.DatabasePath} was restored from a snapshot, and {folder} holds a write-ahead log from before that; "
            + "it would undo the restore",
            ShellLine.Of($"move the old log away (mkdir {aside:path} && mv {folder:path}/*.wal {aside:path}) ")
            + $"and start again; {then}");
    }

    /// <returns>Null unless the log is as a restore leaves it: a snapshot in term 1, and nothing after it.</returns>
    private (MemberMetadata Member, ulong Index)? ReadUnused(string directory)
    {
        if (!files.DirectoryExists(directory)
            || files.List(directory).Count(static name => name.EndsWith(".wal", StringComparison.Ordinal)) != 1)
            return null;
        try
        {
            if (WalReader.ValidSnapshots(files, directory) is not [.., { Term: 1, Index: > 0 } start])
                return null;
            WalContents contents = WalReader.Read(files, directory, start, options.Keys);
            return contents is { Entries.Count: 0, HardState.Term: 1 } ? (MemberMetadata.Read(contents.Metadata.Span), start.Index) : null;
        }
        catch (Exception problem) when (problem is CorruptException or WalException)
        {
            return null; // If the member needs this log, its start reports the damage.
        }
    }
}
