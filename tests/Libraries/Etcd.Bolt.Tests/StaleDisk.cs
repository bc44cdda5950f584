using Etcd.Foundation.Files;
using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>A disk with one wrong byte under a cache that still has the right one, until that byte is written.</summary>
internal sealed class StaleDisk(CrashDisk inner) : IFileSystem
{
    public CrashDisk Inner => inner;

    public long? WrongOffset { get; set; }

    public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private) =>
        new StaleFile(this, inner.OpenFile(path, mode, permissions));

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path, UnixFileMode permissions) => inner.CreateDirectory(path, permissions);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void Rename(string from, string to) => inner.Rename(from, to);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    private sealed class StaleFile(StaleDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int ReadUncached(long offset, Span<byte> buffer)
        {
            int read = file.Read(offset, buffer);
            if (disk.WrongOffset - offset is >= 0 and var at && at < read)
                buffer[(int)at] ^= 0xFF;
            return read;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            file.Write(offset, bytes);
            if (disk.WrongOffset - offset is >= 0 and var at && at < bytes.Length)
                disk.WrongOffset = null;
        }

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void SetLength(long length) => file.SetLength(length);

        public void Preallocate(long length) => file.Preallocate(length);

        public void SyncData() => file.SyncData();

        public void Sync() => file.Sync();

        public bool TryLock(FileLockKind kind) => file.TryLock(kind);

        public IFileMapping Map(long length) => file.Map(length);

        public void Dispose() => file.Dispose();
    }
}
