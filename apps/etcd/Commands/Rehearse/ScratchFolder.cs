using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Rehearse;

/// <summary>A private folder for the copies. The member may use the same disk, so the work is cancelled before that is full.</summary>
internal sealed class ScratchFolder : IDisposable
{
    private const string Prefix = "etcd-rehearsal-", LockName = "lock";

    /// <summary>What stays free: a few segments of the member's log.</summary>
    private const long ReservedBytes = 256 << 20;

    /// <summary>The segments of the trial's log.</summary>
    private const long LogBytes = 192 << 20;

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(100);
    private static readonly IFileSystem s_files = RealFileSystem.Instance;

    private readonly string _parent;
    private readonly IFile _lock;
    private readonly CancellationTokenSource _cancellation;
    private readonly Timer _check;

    /// <param name="bytes">The size of the copies.</param>
    /// <exception cref="BootException">The disk has too little room.</exception>
    public ScratchFolder(string parent, long bytes, CancellationToken interrupted)
    {
        _parent = Directory.Exists(parent) ? Path.GetFullPath(parent) : throw Rejection($"{parent} is not a folder");
        RemoveLeftovers();
        long needed = bytes + LogBytes + ReservedBytes;
        if (s_files.FreeBytes(_parent) is { } free && free < needed)
            throw Rejection($"the copies need {ByteCount.Format((ulong)needed)}, and {_parent} has {ByteCount.Format((ulong)free)} free");
        if (AccessProblem.Find(_parent) is { } problem)
            throw Rejection(problem.Reason);
        Root = Path.Combine(_parent, $"{Prefix}{Guid.NewGuid():N}");
        s_files.CreateDirectory(Root);
        // The file gets its name when it is locked, so that no other rehearsal takes this folder for a leftover.
        _lock = s_files.OpenFile(Combine("new"), FileOpenMode.CreateNew);
        _lock.TryLock(FileLockKind.FlockExclusive);
        s_files.Rename(Combine("new"), Combine(LockName));
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        _check = new Timer(_ => CheckRoom(), state: null, s_checkInterval, s_checkInterval);
    }

    public string Root { get; }

    /// <summary>Cancelled by an interruption, or by <see cref="Shortage"/>.</summary>
    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>Null while the disk has room.</summary>
    public BootException? Shortage { get; private set; }

    public string Combine(string name) => Path.Combine(Root, name);

    public void Dispose()
    {
        using (var ended = new ManualResetEvent(initialState: false))
        {
            if (_check.Dispose(ended))
                ended.WaitOne();
        }
        _lock.Dispose();
        _cancellation.Dispose();
        s_files.DeleteDirectory(Root);
    }

    private static BootException Rejection(string problem) =>
        new(problem, $"name a folder on another disk with --{RehearseCommand.ScratchDirectory}");

    private void CheckRoom()
    {
        if (s_files.FreeBytes(_parent) is null or >= ReservedBytes)
            return;
        Shortage = Rejection($"the disk of {_parent} is almost full, so the rehearsal has stopped and removed its copies");
        _ = _cancellation.CancelAsync();
    }

    /// <summary>Removes the copies of this user's rehearsals that were killed.</summary>
    private void RemoveLeftovers()
    {
        foreach (DirectoryInfo folder in new DirectoryInfo(_parent).EnumerateDirectories($"{Prefix}*"))
        {
            string path = Path.Combine(folder.FullName, LockName);
            if (folder.LinkTarget is not null || FileOwner.Of(folder.FullName) is not { IsCurrentUser: true } || !File.Exists(path))
                continue;
            using IFile held = s_files.OpenFile(path, FileOpenMode.Read);
            if (held.TryLock(FileLockKind.FlockShared))
                s_files.DeleteDirectory(folder.FullName);
        }
    }
}
