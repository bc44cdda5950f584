using System.Collections.Concurrent;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Archive.Stores.Folders;

/// <summary>Objects as files, shared with other processes and machines. Thread-safe; every method blocks.</summary>
/// <remarks>The root is never created: if it is missing, its volume may not be mounted.</remarks>
internal sealed class ArchiveFolder(string root)
{
    /// <summary>Where files are written before they get their names.</summary>
    internal const string Incoming = ".incoming";

    private const long MostReservedBytes = 2L << 30;
    private const int ReservedShare = 10, MostAttempts = 100;

    private static readonly RealFileSystem s_disk = RealFileSystem.Instance;

    /// <summary>Far beyond any write that somebody still waits for.</summary>
    private static readonly TimeSpan s_abandonedAfter = TimeSpan.FromMinutes(10);

    /// <summary>Folders whose own names are known to be durable.</summary>
    private readonly ConcurrentDictionary<string, bool> _syncedFolders = new(StringComparer.Ordinal);
    private long _nextSweep;

    /// <summary>What stays free for a member whose data directory is on the same disk.</summary>
    internal static long ReserveOf(long diskBytes) => Math.Min(diskBytes / ReservedShare, MostReservedBytes);

    public bool Create(string name, ReadOnlySpan<byte> content)
    {
        string path = PathOf(name), incoming = Path.Combine(root, Incoming);
        if (File.Exists(path))
            return false;
        MakeFolders(incoming);
        SweepIfDue(incoming);
        RequireSpace(content.Length);
        string temporary = Path.Combine(incoming, Guid.NewGuid().ToString("N"));
        try
        {
            using (IFile file = s_disk.OpenFile(temporary, FileOpenMode.Truncate))
            {
                GiveToOwnerOf(Path.GetDirectoryName(path)!, temporary);
                SharedGroup.Of(root)?.ShareFile(temporary);
                file.Write(0, content);
                file.Sync();
            }
            if (!Publish(temporary, path))
                return false;
        }
        finally
        {
            TryDelete(temporary);
        }
        SyncFolders(Path.GetDirectoryName(path)!);
        return true;
    }

    public byte[]? Read(string name, int mostBytes)
    {
        string path = PathOf(name);
        if (TryRead(path, mostBytes) is { } content)
            return content;
        RequireRoot();
        // NFS remembers for up to a minute that a name is missing. Opening the folders makes it ask the server.
        foreach (string folder in FoldersUpFrom(Path.GetDirectoryName(path)!).Append(root).Reverse())
            AtomicNames.Revalidate(folder);
        return TryRead(path, mostBytes);
    }

    public IReadOnlyList<string> List(string folder)
    {
        string[] names = [.. EntriesOf(folder.Length == 0 ? root : PathOf(folder)).Select(static entry => entry.Name)];
        if (names.Length == 0)
            RequireRoot();
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    public void Delete(IReadOnlyList<string> names)
    {
        RequireRoot();
        foreach (IGrouping<string, string> files in names.Select(PathOf).GroupBy(Path.GetDirectoryName, StringComparer.Ordinal)!)
        {
            const int NotFound = 2; // ENOENT
            try
            {
                foreach (string file in files)
                    File.Delete(file);
                // Retention relies on the order of its deletes: a base's header goes before its parts.
                s_disk.SyncDirectory(files.Key);
            }
            catch (IOException error) when (error is DirectoryNotFoundException or { HResult: NotFound })
            {
                // Somebody else has deleted all of them.
            }
            foreach (string folder in FoldersUpFrom(files.Key))
                AtomicNames.RemoveIfEmpty(folder);
        }
    }

    private static byte[]? TryRead(string path, int mostBytes)
    {
        try
        {
            using IFile file = s_disk.OpenFile(path, FileOpenMode.Read);
            byte[] content = GC.AllocateUninitializedArray<byte>((int)Math.Min(file.Length, mostBytes));
            int read = file.Read(0, content);
            return read == content.Length ? content : content[..read];
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Without hidden names, and without folders that a crash has left empty.</summary>
    private static IEnumerable<FileSystemInfo> EntriesOf(string folder)
    {
        try
        {
            // Only root may look into lost+found.
            return new DirectoryInfo(folder).EnumerateFileSystemInfos().Where(static entry =>
                !entry.Name.StartsWith('.') && entry.Name != "lost+found" && (entry is FileInfo || MayHaveEntries(entry.FullName)));
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    /// <summary>A folder that this user may not read is listed, so that only the calls which need its content fail.</summary>
    private static bool MayHaveEntries(string folder)
    {
        try
        {
            return EntriesOf(folder).Any();
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <summary>Gives a file that root writes to the owner of its folder. The members could not read a restore's fence otherwise.</summary>
    private static void GiveToOwnerOf(string folder, string file)
    {
        try
        {
            if (FileOwner.CanBeSet && FileOwner.Of(folder) is { IsCurrentUser: false } owner)
                owner.Take(file);
        }
        catch (IOException)
        {
            // A share that maps root to another user decides the owner itself.
        }
    }

    private static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A later sweep tries again.
        }
    }

    private bool Publish(string temporary, string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                MakeFolders(Path.GetDirectoryName(path)!);
                return AtomicNames.TryGive(temporary, path);
            }
            catch (DirectoryNotFoundException) when (attempt < MostAttempts && File.Exists(temporary))
            {
                // Another process has removed a folder while it was still empty.
            }
        }
    }

    private void MakeFolders(string deepest)
    {
        if (Directory.Exists(deepest))
            return;
        _syncedFolders.Clear();
        foreach (string folder in FoldersUpFrom(deepest).Reverse())
            AtomicNames.MakeFolder(folder, SharedGroup.Of(root));
    }

    private void SyncFolders(string deepest)
    {
        s_disk.SyncDirectory(deepest);
        // Also those that another process has made: it may have died before it synced them.
        if (_syncedFolders.ContainsKey(deepest))
            return;
        foreach (string folder in FoldersUpFrom(deepest))
            s_disk.SyncDirectory(Path.GetDirectoryName(folder)!);
        _syncedFolders[deepest] = true;
    }

    /// <summary>Deletes what killed writers have left. A writer that loses its file to this fails, and nothing is damaged.</summary>
    private void SweepIfDue(string incoming)
    {
        long now = Environment.TickCount64;
        if (now < Volatile.Read(ref _nextSweep))
            return;
        Volatile.Write(ref _nextSweep, now + (long)s_abandonedAfter.TotalMilliseconds);
        foreach (FileInfo file in new DirectoryInfo(incoming).EnumerateFiles())
        {
            if ((DateTime.UtcNow - file.LastWriteTimeUtc).Duration() > s_abandonedAfter)
                TryDelete(file.FullName);
        }
    }

    private void RequireSpace(int bytes)
    {
        if (s_disk.FreeBytes(root) is not { } free || free - bytes >= MostReservedBytes)
            return;
        long reserve = ReserveOf(new DriveInfo(root).TotalSize);
        if (free - bytes < reserve)
            throw FolderErrors.BelowReserve(root, reserve);
    }

    private void RequireRoot()
    {
        if (!Directory.Exists(root))
            throw new DirectoryNotFoundException(root);
    }

    /// <summary>The folder and its parents below the root.</summary>
    private IEnumerable<string> FoldersUpFrom(string folder)
    {
        for (; folder.Length > root.Length; folder = Path.GetDirectoryName(folder)!)
            yield return folder;
    }

    private string PathOf(string name) => Path.Combine(root, ObjectName.Checked(name));
}
