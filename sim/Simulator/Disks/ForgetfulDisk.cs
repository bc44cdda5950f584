using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Disks;

/// <summary>Plants the bugs that are a forgotten sync: the call is made by the member and goes nowhere.</summary>
/// <param name="used">Is told each path that the member opens or creates.</param>
internal sealed class ForgetfulDisk(IFileSystem disk, Action<string> used) : IFileSystem
{
    public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private)
    {
        used(path);
        IFile file = disk.OpenFile(path, mode, permissions);
        bool forgets =
            (Planted.Has(nameof(PlantedBug.LogWithoutSync)) && path.Replace('\\', '/').Contains("/wal/", StringComparison.Ordinal))
            || (Planted.Has(nameof(PlantedBug.DefragmentationWithoutSync)) && path.EndsWith(".defrag", StringComparison.Ordinal));
        return forgets ? new ForgetfulFile(file) : file;
    }

    /// <summary>What the disk says that it has; null if it does not say, so that members meet a full disk unwarned.</summary>
    public Func<long?> ReportedFreeBytes { get; init; } = static () => null;

    public long? FreeBytes(string directory) => ReportedFreeBytes();

    public Func<bool> Compresses { get; init; } = static () => false;

    public bool MayCompress(string directory) => Compresses();

    public bool FileExists(string path) => disk.FileExists(path);

    public bool DirectoryExists(string path) => disk.DirectoryExists(path);

    public void CreateDirectory(string path, UnixFileMode permissions = FilePermissions.PrivateDirectory)
    {
        used(path);
        disk.CreateDirectory(path, permissions);
    }

    public IReadOnlyList<string> List(string directory) => disk.List(directory);

    public void DeleteFile(string path)
    {
        disk.DeleteFile(path);
        Report("deletes", path);
    }

    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public void Rename(string from, string to)
    {
        used(to);
        disk.Rename(from, to);
        Report("renames", to);
    }

    public void SyncDirectory(string path)
    {
        if (!Planted.Has(nameof(PlantedBug.CutWithoutDirectorySync)) || Path.GetFileName(path) != "wal")
            disk.SyncDirectory(path);
    }

    private static void Report(string verb, string path) => SimProcess.Current?.Witness?.Notice($"{verb} {Path.GetExtension(path)}");

    private sealed class ForgetfulFile(IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void SetLength(long length) => file.SetLength(length);

        public void Preallocate(long length) => file.Preallocate(length);

        public void SyncData()
        {
        }

        public void Sync()
        {
        }

        public bool TryLock(FileLockKind kind) => file.TryLock(kind);

        public IFileMapping Map(long length) => file.Map(length);

        public void Dispose() => file.Dispose();
    }
}
