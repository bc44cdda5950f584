using Etcd.Audit.Writing;
using Etcd.Cli;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Restoring.Offline;
using Etcd.Store.V2;
using Etcdutl.Archive;

namespace Etcdutl.Decrypt;

/// <summary><c>decrypt</c>: the way back to files that Go's etcd reads.</summary>
internal static class DecryptCommand
{
    private const string Usage = "give --data-dir, or a snapshot and the name of its plain copy";

    public static Command Create() => new Command
    {
        Use = "decrypt (--data-dir DIR | <snapshot> <plain copy>)",
        Short = "Decrypts a stopped member's data in place, or a snapshot into a copy",
        IsOwn = true,
        Run = RunAsync,
        CleansUp = true,
    }.With(
        Flag.Text("data-dir", "", "The member's data directory"),
        Flag.Text("wal-dir", "", "Its directory for the write-ahead log, if it has one"),
        ScratchFolder.Flag("beside the copy"));

    private static Task RunAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        (string data, string wal) = (invocation.Flags.Text("data-dir"), invocation.Flags.Text("wal-dir"));
        if (data.Length > 0 && invocation.Arguments.Count == 0)
            DecryptMember(invocation, data, MemberFolders.Of(data, wal));
        else if (data.Length == 0 && wal.Length == 0 && invocation.Arguments is [var snapshot, var copy] && !Directory.Exists(snapshot))
            DecryptSnapshot(invocation, snapshot, copy);
        else
            throw CommandRun.BadArguments(Usage);
        return Task.CompletedTask;
    }

    private static void DecryptMember(Invocation invocation, string data, MemberFolders folders)
    {
        string auditKey = AuditLog.SigningKeyPath(new AuditOptions(), Path.Combine(data, "audit"));
        if (KeyProtection.IsSealedFile(auditKey))
        {
            throw new OfflineException(
                $"{auditKey} is sealed, so the member would not start without its encryption key",
                "first start it once with --seal-keys=false. If this is a copy that will not run, delete that file");
        }
        bool wasEncrypted;
        try
        {
            wasEncrypted = new MemberDecryption(Invocation.Files, folders, invocation.Databases, invocation.Keys, invocation.Log).Run();
        }
        catch (IOException problem) when (problem is not Etcd.Wal.WalException)
        {
            throw new OfflineException(
                $"cannot decrypt {data}: {problem.Message}",
                "nothing is lost: the member starts with its key. The disk needs room for copies of the database and the log", problem);
        }
        finally
        {
            KeepOwner(folders);
        }
        invocation.Terminal.Out.WriteLine(wasEncrypted
            ? $"Decrypted {data}. Start the member without --encryption-key, or it encrypts its data again."
            : $"{data} is not encrypted; nothing was changed.");
        invocation.Report(json => json.Member("changed", wasEncrypted).Member("path", data));
    }

    /// <summary>Files that root has written must not lock the member out.</summary>
    private static void KeepOwner(MemberFolders folders)
    {
        if (!FileOwner.CanBeSet || FileOwner.Of(folders.Snap) is not { IsCurrentUser: false } owner)
            return;
        foreach (string path in new[] { folders.Snap, folders.Wal }.Where(Directory.Exists).SelectMany(Directory.GetFiles))
        {
            if (FileOwner.Of(path) is { IsCurrentUser: true } && Path.GetExtension(path) is "" or ".snap" or ".wal" or ".tmp" or ".broken")
                owner.Take(path);
        }
    }

    private static void DecryptSnapshot(Invocation invocation, string source, string copy)
    {
        using SnapshotFile snapshot = SnapshotFile.Open(Invocation.Files, source, invocation.Terminal.In);
        using var progress = new ProgressLine(invocation.Terminal, TimeProvider.System);
        using var export = new SnapshotExport(invocation, copy);
        string database = export.Scratch.Database;
        using (IFile file = Invocation.Files.OpenFile(database, FileOpenMode.Truncate))
        {
            if (snapshot.ReadInto(file, invocation.Interrupted).FindMismatch() is { } mismatch)
                throw new OfflineException($"{source} is damaged: {mismatch}", "copy it again, or use another snapshot");
        }
        if (!DatabaseDecryption.Check(invocation.Databases, database, source, invocation.Keys))
            throw new OfflineException($"{source} is not encrypted", "use it as it is");
        V2Store? v2 = SnapshotV2Keys.Take(Invocation.Files, database, invocation.Keys, source);
        DatabaseDecryption.Run(Invocation.Files, database, invocation.Keys, invocation.Log);
        export.Finish(progress, "not encrypted", v2, key: null);
        invocation.Report(json => json.Member("changed", true).Member("path", copy));
    }
}
