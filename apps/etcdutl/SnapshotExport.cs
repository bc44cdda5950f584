using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Restoring.Offline;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.V2;
using Etcdutl.Archive;

namespace Etcdutl;

/// <summary>Makes a snapshot of a database that the caller builds in <see cref="Scratch"/>.</summary>
internal sealed class SnapshotExport : IDisposable
{
    private const int ChunkBytes = 1 << 20;

    private readonly CommandRun _run;
    private readonly string _path;
    private readonly SnapshotTarget _target;

    public SnapshotExport(CommandRun run, string path)
    {
        CheckTarget(run, path);
        (_run, _path, _target) = (run, path, SnapshotTarget.Open(path, run.Terminal.Out));
        try
        {
            // The folder for temporary files is often in memory.
            Scratch = new ScratchFolder(run, _target.PartPath is null ? null : Path.GetDirectoryName(Path.GetFullPath(path)));
        }
        catch
        {
            _target.Dispose();
            throw;
        }
    }

    public ScratchFolder Scratch { get; }

    public static void CheckTarget(CommandRun run, string path)
    {
        if (run.WritesJson && SnapshotTarget.IsStandardOutput(path))
            throw new ExitException(ExitCode.BadFeature, "standard output cannot hold both the snapshot and JSON; name a file");
        if (Directory.Exists(path))
            throw new OfflineException($"open {path}: is a directory", $"name a file, such as {Path.Combine(path, "snapshot.db")}");
    }

    /// <param name="content">Ends the line that reports the snapshot.</param>
    /// <param name="key">The database's; null if it is plain.</param>
    public void Finish(ProgressLine progress, string content, V2Store? v2, DataKey? key)
    {
        ulong index = StoredPosition.Read(Invocation.Files, Scratch.Database).Index;
        Copy(progress, v2 is { HasUserData: true } ? new V2Appendix(v2.Capture(), index, key) : null);
        SnapshotChecksum written = _target.Flush(_run.Interrupted);
        if (!written.IsPresent || written.FindMismatch() is not null)
            throw new OfflineException($"{_target.PartPath} does not read back as it was written", "check the disk, or choose another");
        _target.Keep();
        progress.Hide();
        // Standard output may be the snapshot itself.
        ByteWriter report = _target.PartPath is null ? _run.Terminal.Error : _run.Terminal.Out;
        report.WriteLine($"Snapshot saved at {_path} ({ByteCount.Format((ulong)written.Length)}): {content}");
    }

    public void Dispose()
    {
        Scratch.Dispose();
        _target.Dispose();
    }

    /// <summary>Not the file as it is: its free pages hold values that were compacted.</summary>
    private void Copy(ProgressLine progress, V2Appendix? v2)
    {
        using BoltDatabase database = BoltDatabase.Open(Invocation.Files, Scratch.Database, cancellation: _run.Interrupted);
        _target.RequireRoom(database.SizeBytes + (v2?.Length ?? 0));
        using BoltSnapshot snapshot = database.BeginSnapshot();
        var hash = Digest.StartSha256();
        byte[] chunk = new byte[ChunkBytes];
        ulong done = 0, total = (ulong)database.SizeBytes;
        progress.Show(() => $"writing the snapshot: {ByteCount.Format(done)} of {ByteCount.Format(total)}");
        for (int read; (read = snapshot.Read(chunk)) > 0; done += (ulong)read)
        {
            hash.Append(chunk.AsSpan(0, read));
            _target.Write(chunk.AsSpan(0, read));
            _run.Interrupted.ThrowIfCancellationRequested();
        }
        foreach (ReadOnlyMemory<byte> piece in v2?.Pieces() ?? [])
        {
            hash.Append(piece.Span);
            _target.Write(piece.Span);
        }
        _target.Write(hash.Finish());
    }
}
