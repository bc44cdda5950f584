using Etcd.Archive.Recovery;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Cryptography;
using Etcd.Offline;

namespace Etcdutl.Archive;

/// <summary><c>archive export</c>.</summary>
internal static class ExportCommand
{
    private const int ChunkBytes = 1 << 20;

    public static Command Create() => new Command
    {
        Use = "export <url> <filename> [--rev N | --at TIME]",
        Short = "Writes one moment, by default the newest, as an ordinary snapshot",
        Run = RunAsync,
        CleansUp = true,
    }.With([.. MomentFlags.All(), ScratchFolder.Flag("beside the file")]);

    private static async Task RunAsync(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 2, "etcdutl archive export URL FILE [--rev N | --at TIME]");
        invocation.RequireSimpleFormat();
        RecoveryTarget moment = MomentFlags.Read(invocation);
        string path = invocation.Arguments[1];
        if (Directory.Exists(path))
            throw new OfflineException($"open {path}: is a directory", $"name a file, such as {Path.Combine(path, "snapshot.db")}");
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        RecoveryPlan plan = await archive.PlanAsync(moment);
        using SnapshotTarget target = SnapshotTarget.Open(path, invocation.Terminal.Out);
        // The folder for temporary files is often in memory.
        using var scratch = new ScratchFolder(invocation, target.PartPath is null ? null : Path.GetDirectoryName(Path.GetFullPath(path)));
        long revision;
        bool hasV2Keys;
        using (ReplayedState state = await scratch.ExplainAsync(archive.ReplayAsync(plan, scratch.Database)))
            (revision, hasV2Keys) = (state.Kv.CurrentRevision, state.V2.HasKeys);
        Copy(scratch.Database, target, archive.Progress, invocation.Interrupted);
        SnapshotChecksum written = target.Flush(invocation.Interrupted);
        if (!written.IsPresent || written.FindMismatch() is not null)
            throw new OfflineException($"{target.PartPath} does not read back as it was written", "check the disk, or choose another");
        target.Keep();
        archive.Progress.Hide();
        // Standard output may be the snapshot itself.
        ByteWriter report = target.PartPath is null ? invocation.Terminal.Error : invocation.Terminal.Out;
        report.WriteLine($"Snapshot saved at {path} ({ByteCount.Format((ulong)written.Length)}): {archive.Describe(plan, revision)}");
        if (hasV2Keys)
            archive.Progress.Warn("the keys of the v2 API are left out, because a snapshot cannot hold them; `etcdutl restore` keeps them");
    }

    /// <summary>Not the file as it is: its free pages hold values that were compacted.</summary>
    private static void Copy(string path, SnapshotTarget target, ProgressLine progress, CancellationToken cancellationToken)
    {
        using BoltDatabase database = BoltDatabase.Open(Invocation.Files, path, cancellation: cancellationToken);
        using BoltSnapshot snapshot = database.BeginSnapshot();
        var hash = Digest.StartSha256();
        byte[] chunk = new byte[ChunkBytes];
        ulong done = 0, total = (ulong)database.SizeBytes;
        progress.Show(() => $"writing the snapshot: {ByteCount.Format(done)} of {ByteCount.Format(total)}");
        for (int read; (read = snapshot.Read(chunk)) > 0; done += (ulong)read)
        {
            hash.Append(chunk.AsSpan(0, read));
            target.Write(chunk.AsSpan(0, read));
            cancellationToken.ThrowIfCancellationRequested();
        }
        target.Write(hash.Finish());
    }
}
