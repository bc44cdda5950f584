namespace Etcd.Foundation.Files;

/// <summary>The disk, as far as this project uses it. One of the four seams (disk, network, time, randomness):
/// the real disk in production, a disk that loses, garbles or refuses writes in tests and in the simulator.</summary>
/// <remarks>Paths are absolute or relative to the working directory. Every method throws <see cref="IOException"/>
/// (or <see cref="UnauthorizedAccessException"/>) when the disk refuses. Thread-safe.</remarks>
public interface IFileSystem
{
    /// <summary>Opens a file. No lock is taken; see <see cref="IFile.TryLock"/>.</summary>
    /// <param name="path">The file.</param>
    /// <param name="mode">Whether it must exist, may be created, or is emptied first.</param>
    /// <param name="permissions">Mode bits for a newly created file, before the umask.</param>
    IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private);

    bool FileExists(string path);

    bool DirectoryExists(string path);

    /// <summary>Who may read, write and enter a directory; null where files have no such rights.</summary>
    UnixFileMode? PermissionsOf(string directory) => null;

    /// <summary>Why this process may not use an existing file or directory; null if it may.</summary>
    AccessProblem? FindAccessProblem(string path) => null;

    /// <summary>As <see cref="FindAccessProblem"/>, for a file that is only read.</summary>
    AccessProblem? FindReadingProblem(string path) => null;

    /// <summary>The process that holds <see cref="FileLockKind.FlockExclusive"/> of a file; null if none does, or it cannot be found out.</summary>
    int? FindLockHolder(string path) => null;

    /// <summary>Bytes that this process can still write where an existing directory is; null if that is unknown.</summary>
    long? FreeBytes(string directory) => null;

    /// <summary>Whether files in an existing directory are known to keep their blocks when they are written again.</summary>
    bool OverwritesInPlace(string directory) => true;

    /// <summary>Whether a file in an existing directory may take less room than its length.</summary>
    bool MayCompress(string directory) => false;

    /// <summary>The absolute path without symbolic links, so that two names of one place compare equal. It need not exist.</summary>
    string ResolvePath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    /// <summary>Creates one directory; its parent must exist. Does nothing if it is there already.</summary>
    void CreateDirectory(string path, UnixFileMode permissions = FilePermissions.PrivateDirectory);

    /// <summary>Names (not paths) of all files and directories in <paramref name="directory"/>, in ordinal order.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Deletes a file; does nothing if it is not there.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a directory and all it holds; does nothing if it is not there.</summary>
    void DeleteDirectory(string path);

    /// <summary>Renames a file or directory; an existing target file is replaced atomically.</summary>
    void Rename(string from, string to);

    /// <summary>False on Windows, where a directory cannot be renamed or deleted while a file in it is open.</summary>
    bool MovesDirectoriesInUse => true;

    /// <summary>fsync of a directory: makes creations, deletions and renames in it durable.</summary>
    void SyncDirectory(string path);
}

/// <summary>One open file with positional reads and writes.</summary>
/// <remarks>Reads and writes at different offsets may run at the same time on different threads.</remarks>
public interface IFile : IDisposable
{
    string Path { get; }

    /// <summary>Size in bytes as the file system reports it now.</summary>
    long Length { get; }

    /// <summary>Reads up to <paramref name="buffer"/>.Length bytes; fewer only at the end of the file.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>As <see cref="Read"/>, but from the disk and not from the kernel's cache, where the file system can do that.</summary>
    /// <param name="offset">A multiple of 4096, like the buffer's address and length; otherwise the cache may be read.</param>
    /// <param name="buffer">Not on the managed heap.</param>
    int ReadUncached(long offset, Span<byte> buffer) => Read(offset, buffer);

    /// <summary>Writes all bytes at the offset, growing the file if needed. Durable only after a sync.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Writes zeros that many small writes will replace. Durable only after a sync.</summary>
    void WriteZeros(long offset, int length) => Write(offset, new byte[length]);

    /// <summary>Truncates or extends (with zeros) to exactly <paramref name="length"/> bytes.</summary>
    void SetLength(long length);

    /// <summary>Reserves disk blocks so that the file is at least <paramref name="length"/> bytes long (fallocate mode 0);
    /// extends with zeros where the file system cannot reserve.</summary>
    void Preallocate(long length);

    /// <summary>fdatasync: data and the size needed to read it are durable when this returns.</summary>
    /// <exception cref="IOException">The sync failed. Never retry: the kernel may have dropped the pages.</exception>
    void SyncData();

    /// <summary>fsync: data and all metadata are durable when this returns.</summary>
    /// <exception cref="IOException">As <see cref="SyncData"/>.</exception>
    void Sync();

    /// <summary>Lets the disk begin with what was written so far, so that a later sync is short. A hint: it makes nothing durable, and the
    /// sync reports its errors.</summary>
    /// <remarks>Only for tools. It never waits, so the disk's queue grows, and a member's log would sync ten times slower.</remarks>
    void StartSync()
    {
    }

    /// <summary>For a large file that one thread writes from start to end: begins a <see cref="SyncData"/>, and waits only for the one
    /// before it. So the disk works beside the writer, and is never given much at once. The next sync of any kind throws the failure of
    /// this one.</summary>
    /// <param name="finalBytes">For the <see cref="LeaveCache"/> that follows.</param>
    void SyncBehind(long finalBytes) => SyncData();

    /// <summary>Takes an advisory lock that other processes (also a Go etcd) respect.</summary>
    /// <returns>False if another process holds a conflicting one. Released by <see cref="IDisposable.Dispose"/>.</returns>
    bool TryLock(FileLockKind kind);

    /// <summary>Maps the file read-only. Writes through this <see cref="IFile"/> become visible in the mapping.</summary>
    /// <param name="length">Bytes of address space; may be larger than the file, but bytes after its end must not be touched.</param>
    IFileMapping Map(long length);

    /// <summary>False on Windows, where a map ends with the file as it was then, and a mapped file cannot shrink.</summary>
    bool ResizesUnderMaps => true;

    /// <summary>Gives it the owner, group, mode and ACL of another file, where files have such rights.</summary>
    /// <exception cref="IOException">Some of them could not be given; the others were.</exception>
    void CopyRightsOf(IFile other)
    {
    }

    /// <summary>After each sync of a file that is written from start to end: its last megabytes leave the kernel's cache, if the whole
    /// file will not fit there. A hint: never fails.</summary>
    /// <param name="finalBytes">How long the file will be, about.</param>
    void LeaveCache(long finalBytes)
    {
    }

    /// <summary>Only zeros follow this offset. It is below the length if the system knows that the rest was never written.</summary>
    /// <remarks>Ask before reading, because Linux counts what is in its cache as written.</remarks>
    long FindWrittenLength() => Length;

    /// <summary>Makes the next reads of a range come from the disk, except for writes that still wait for a sync. Never fails.</summary>
    /// <remarks>After a failed sync, Linux keeps showing the bytes that it could not write, also to the next process, whose syncs succeed.
    /// So a start calls this for what the last run may have been syncing, before it reads or maps that.</remarks>
    void DropCache(long offset, long length)
    {
    }

    /// <summary>The file was deleted, and somebody else is known to have it open or mapped.</summary>
    bool HasOtherUsers => false;

    /// <summary>For a large file that was deleted: frees its blocks piece by piece, with pauses. While a file system discards blocks, syncs of
    /// all its files may wait. Does nothing if somebody else keeps the file open or mapped, or has another name for it.</summary>
    /// <param name="hurry">Leaves the rest to be freed at once when the file is closed.</param>
    void FreeSlowly(CancellationToken hurry)
    {
    }
}

/// <summary>A read-only view of a file's bytes in memory.</summary>
public unsafe interface IFileMapping : IDisposable
{
    /// <summary>First byte. Valid until <see cref="IDisposable.Dispose"/>; only bytes inside the file may be read.</summary>
    byte* Pointer { get; }

    /// <summary>Bytes of address space.</summary>
    long Length { get; }

    /// <summary>A file up to this size can be expected to stay in the kernel's cache.</summary>
    long CacheBytes => long.MaxValue;

    /// <summary>Asks for a part of the file to be brought into memory in large sequential reads. A hint: never fails.</summary>
    void Prefetch(long offset, long length)
    {
    }

    /// <summary>As <see cref="Prefetch"/>, for a pass that reads each page once: what the cache did not have leaves it again soon, and
    /// does not push out what others read.</summary>
    void PrefetchOnce(long offset, long length) => Prefetch(offset, length);

    /// <summary>Says that the first bytes will not be read again soon. A hint: they stay readable.</summary>
    void ReleasePages(long length)
    {
    }
}

public enum FileOpenMode
{
    /// <summary>Must exist; read only.</summary>
    Read,

    /// <summary>Must exist; read and write.</summary>
    ReadWrite,

    /// <summary>Read and write; created if missing, contents kept if not.</summary>
    OpenOrCreate,

    /// <summary>Read and write; created if missing, emptied if not.</summary>
    Truncate,

    /// <summary>Must exist; read, and write at the end only. Linux opens an append-only file in no other way.</summary>
    Append,

    /// <summary>Read and write; nothing may have that name, not even a symbolic link.</summary>
    CreateNew,
}

public enum FileLockKind
{
    /// <summary>flock(LOCK_EX): the database file.</summary>
    FlockExclusive,

    /// <summary>flock(LOCK_SH): the database file, opened read-only by a tool.</summary>
    FlockShared,

    /// <summary>fcntl(F_OFD_SETLK, F_WRLCK) over the whole file: WAL segments.</summary>
    OpenFileDescription,
}

/// <summary>Mode bits that etcd gives to what it creates.</summary>
public static class FilePermissions
{
    /// <summary>0600.</summary>
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>0700.</summary>
    public const UnixFileMode PrivateDirectory = Private | UnixFileMode.UserExecute;

    /// <summary>0666; the umask decides what stays.</summary>
    public const UnixFileMode Shared = Private | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
}
