using System.Runtime.Versioning;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Replaces and deletes files that are open or mapped. Windows does neither, but it renames them.</summary>
/// <remarks><code>
/// replace   1  NAME → NAME.etcd-replaced     2  the new file → NAME     3  delete NAME.etcd-replaced
/// delete    1  NAME → RANDOM.etcd-deleted    2  that file goes with its last handle, or at a later listing
/// </code>
/// A process that is killed after the first step leaves no NAME. So every use of a name begins with <see cref="Settle"/>.</remarks>
[SupportedOSPlatform("windows")]
internal static class OpenFileNames
{
    private const string Replaced = RealFileSystem.ReplacedSuffix, Deleted = ".etcd-deleted";

    /// <summary>Keeps other threads from undoing a replacement that is under way.</summary>
    private static readonly Lock s_gate = new();

    public static void Replace(string from, string to)
    {
        lock (s_gate)
        {
            Settle(from);
            Settle(to);
            // Another process that looks for the name puts the old file back, and the steps are then repeated.
            while (!TryMove(from, to))
                MoveAside(to, to + Replaced);
            Settle(to);
        }
    }

    public static void Delete(string path)
    {
        Settle(path);
        if (File.Exists(path))
            Discard(path);
        else
            File.Delete(path); // It throws for a folder.
    }

    /// <summary>Undoes a replacement that has ended after its first step, or does its third.</summary>
    public static void Settle(string path)
    {
        lock (s_gate)
        {
            if (!File.Exists(path + Replaced))
                return;
            try
            {
                if (File.Exists(path))
                    Discard(path + Replaced);
                else
                    File.Move(path + Replaced, path);
            }
            catch (IOException) when (File.Exists(path))
            {
                // Another process was quicker.
            }
        }
    }

    public static IEnumerable<string> List(string directory)
    {
        lock (s_gate)
        {
            foreach (string leftover in Directory.GetFiles(directory, "*" + Replaced))
                Settle(leftover[..^Replaced.Length]);
            Array.ForEach(Directory.GetFiles(directory, "*" + Deleted), DeleteOnClose);
            return Directory.GetFileSystemEntries(directory).Where(static path => !path.EndsWith(Deleted, StringComparison.Ordinal));
        }
    }

    /// <returns>False if the target is open.</returns>
    private static bool TryMove(string from, string to)
    {
        try
        {
            File.Move(from, to, overwrite: true);
            return true;
        }
        catch (UnauthorizedAccessException) when (File.Exists(to))
        {
            return false;
        }
        catch (Exception failure)
        {
            Settle(to);
            if (failure.GetType() == typeof(IOException))
                throw Naming("rename", from, failure);
            throw;
        }
    }

    private static void Discard(string path)
    {
        string hidden = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(path))!, Guid.NewGuid().ToString("N") + Deleted);
        MoveAside(path, hidden);
        DeleteOnClose(hidden);
    }

    private static void MoveAside(string path, string aside)
    {
        try
        {
            File.Move(path, aside);
        }
        catch (FileNotFoundException)
        {
            // Another thread or process has deleted it.
        }
        catch (IOException failure)
        {
            throw Naming("remove", path, failure);
        }
    }

    /// <summary>Adds the file to the error of a move, because .NET's message names none.</summary>
    private static IOException Naming(string call, string path, Exception failure) =>
        new($"{call} {path}: {failure.Message}", failure.HResult);

    /// <summary>Asks only for the right that the rename had, so that a program which has allowed the rename cannot prevent this.</summary>
    private static void DeleteOnClose(string path)
    {
        const uint Delete = 0x10000;
        try
        {
            File.SetAttributes(path, FileAttributes.Normal); // A read-only file would stay.
            Kernel32.TryOpen(path, Delete, (uint)FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception inUse) when (inUse is IOException or UnauthorizedAccessException)
        {
            // It is marked already, or the next listing tries again.
        }
    }
}
