using System.Globalization;
using System.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Files;

/// <summary>Notes in a sealed member's folder, each with the path of a plain private key that a command has written elsewhere on that
/// machine. The member cannot search all its disks, so its security check reads these (docs/secure/sealed-keys.md#check).</summary>
public static class PlainKeyNotes
{
    private const string Prefix = "plain-copy-", SealedRootKey = "client-key.sealed", PackagedFolder = "/etc/etcd/client";

    /// <summary>Whether this machine has a sealed member, and a key in that folder would be on a disk.</summary>
    /// <param name="ownKey">The key that the command acts with, which may be that member's key for root; empty for none.</param>
    /// <param name="folder">It need not exist yet.</param>
    public static bool WouldExpose(string ownKey, string folder)
    {
        string existing = Path.GetFullPath(folder);
        while (!Directory.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        return FindSealedFolder(ownKey) is not null && !MemoryFiles.Has(existing);
    }

    /// <summary>Leaves a note for each key that is on a disk, if this machine has a sealed member.</summary>
    /// <param name="ownKey">The key that the command acts with, which may be that member's key for root; empty for none.</param>
    /// <returns>A warning for the operator; null if there is no cause for one.</returns>
    public static string? Add(string ownKey, IEnumerable<string> keyFiles)
    {
        string? folder = FindSealedFolder(ownKey);
        string[] keys = [.. keyFiles.Where(static path => File.Exists(path) && !MemoryFiles.Has(path)).Select(Path.GetFullPath)];
        if (folder is null || keys.Length == 0)
            return null;
        string[] notes = [.. keys.Select(key => TryWrite(Path.GetFullPath(folder), key)).OfType<string>()];
        return "Warning: this machine's member seals its keys, and this command has left a plain private key on its disk. "
            + "Copy the files to where they are needed, and then delete the key here:\n"
            + ShellLine.Of($"  shred -u {keys:path}") + (notes.Length > 0 ? ShellLine.Of($" && rm {notes:path}") : "") + "\n"
            + "Deleted blocks may stay readable, so it is safer to write to a folder in memory, such as one in /run.";
    }

    public static bool IsNote(string path) => Path.GetFileName(path).StartsWith(Prefix, StringComparison.Ordinal);

    private static string? FindSealedFolder(string ownKey) => new[] { Path.GetDirectoryName(ownKey), PackagedFolder }
        .FirstOrDefault(static one => one is not null && File.Exists(Path.Combine(one, SealedRootKey)));

    /// <returns>The note's path; null if this user may not write there.</returns>
    private static string? TryWrite(string folder, string key)
    {
        byte[] content = Encoding.UTF8.GetBytes(key + "\n");
        string note = Path.Combine(folder, Prefix + Crc32C.Compute(content).ToString("x8", CultureInfo.InvariantCulture));
        try
        {
            // The member's user owns the folder, so root must not follow a link in the note's place.
            File.Delete(note);
            using var file = new FileStream(note, FileMode.CreateNew, FileAccess.Write);
            file.Write(content);
            if (Os.IsUnix)
                File.SetUnixFileMode(file.SafeFileHandle, FilePermissions.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            return note;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
