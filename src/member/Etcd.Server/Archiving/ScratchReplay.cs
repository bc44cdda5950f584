using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Memory;

namespace Etcd.Server.Archiving;

/// <inheritdoc cref="ScratchReplay"/>
internal delegate ScratchReplay NewScratchReplay(string fileName, string otherwise, CancellationToken cancellationToken);

/// <summary>One replay of the archive inside a member, into a scratch file. One thread at a time.</summary>
/// <remarks>It rests for as long as it works, and gives up before the member runs short of memory or disk space.</remarks>
/// <param name="fileName">In the folder of the database.</param>
/// <param name="otherwise">The end of a fix, which begins with "or".</param>
internal sealed class ScratchReplay(
    ArchiveSource source, MemoryAccountant memory, IFileSystem files, MemberOptions options, long bufferBytes, TimeProvider clock,
    string fileName, string otherwise, CancellationToken cancellationToken) : IDisposable
{
    private const long DiskMarginBytes = 128 << 20;

    private static readonly TimeSpan s_shift = TimeSpan.FromMilliseconds(20);

    private long _chargedBytes, _shiftBegan;
    private Replay? _replay;
    private ReplayedState? _state;
    private IFile? _file;

    /// <summary>The replay takes this much for its buffers, and its owner may take as much again.</summary>
    public long BufferBytes => bufferBytes;

    public bool HasBegun => _replay is not null;

    /// <inheritdoc cref="Replay.Reached"/>
    public SegmentHeader? Reached => _replay?.Reached;

    /// <summary>Call it first. The time before it, such as a wait for a turn, does not count as work.</summary>
    /// <exception cref="ArchiveException">The member lacks the memory or the disk space for a copy of its state.</exception>
    public void Reserve()
    {
        _shiftBegan = clock.GetTimestamp();
        CheckDisk(2 * source.Rooms.Backend.SizeBytes);
        Charge(source.StateBytes);
    }

    /// <returns>The state, which is open until <see cref="Close"/>.</returns>
    public async Task<ReplayedState> RunAsync(
        RecoveryPlan plan, Keyring keys, bool allowsPlain, IReplayListener? listener = null, IProgress<ArchiveProgress>? progress = null)
    {
        string path = Path.Combine(options.SnapDirectory, fileName);
        _replay = new Replay(plan, files, path, clock)
        {
            BufferBytes = bufferBytes,
            Keys = keys,
            Pause = PauseAsync,
            AllowsPlain = allowsPlain,
            Listener = listener,
            Progress = progress,
        };
        _state = await _replay.RunAsync(cancellationToken);
        _file = files.OpenFile(path, FileOpenMode.ReadWrite);
        files.DeleteFile(path); // It stays readable until it is closed.
        return _state;
    }

    public async Task PauseAsync(long stateBytes)
    {
        Charge(stateBytes);
        TimeSpan worked = clock.GetElapsedTime(_shiftBegan);
        if (worked < s_shift)
            return;
        CheckDisk(0);
        await Task.Delay(worked, clock, cancellationToken);
        _shiftBegan = clock.GetTimestamp();
    }

    /// <summary>Frees the state and the file. Their memory stays charged until <see cref="Dispose"/>.</summary>
    public void Close()
    {
        (ReplayedState? state, IFile? file) = (_state, _file);
        (_state, _file) = (null, null);
        try
        {
            state?.Dispose();
        }
        finally
        {
            if (file is not null)
                source.Rooms.Backend.Discard(file);
        }
    }

    public void Dispose()
    {
        memory.Charge(MemoryUse.State, -_chargedBytes);
        _chargedBytes = 0;
        Close();
    }

    // The charge lowers the limits of other uses. Whether writes are rejected depends on the member's own state alone.
    private void Charge(long stateBytes)
    {
        long bytes = stateBytes + (2 * bufferBytes);
        if (!memory.Fits(MemoryUse.State, memory.BytesOf(MemoryUse.State) - _chargedBytes + bytes, eighths: 6))
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"the member cannot spare the {bytes >> 20} MiB of memory that a second copy of its state takes",
                $"{MemoryAccountant.Fix}; {otherwise}");
        }
        memory.Charge(MemoryUse.State, bytes - _chargedBytes);
        _chargedBytes = bytes;
    }

    /// <summary>Also where the disk may compress: the member can do without a replay, but not without room for its log.</summary>
    private void CheckDisk(long neededBytes)
    {
        if (files.FreeBytes(options.SnapDirectory) is { } free && free < neededBytes + DiskMarginBytes)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"the data directory's disk has {free >> 20} MiB free, too little for a second copy of the database",
                $"keep twice the database's size and {DiskMarginBytes >> 20} MiB free; {otherwise}");
        }
    }
}
