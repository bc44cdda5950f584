using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Enrollment.Sealing;

/// <summary>Keeps root's shell working on a member that seals its keys: the usual name of root's key is a symbolic link to a plain copy in
/// memory (docs/adr/0091-sealed-keys.md).</summary>
/// <remarks>The copy outlasts the member, so that the shell works while it is stopped. Methods throw what the disk throws.</remarks>
internal sealed class RootKeyLink(string path)
{
    private const string CopyPrefix = "etcd-root-key-";

    /// <summary>False if the name is free, or is the operator's own file or link.</summary>
    public bool Exists => Copy is not null;

    private string? Copy =>
        new FileInfo(path).LinkTarget is { } target && Path.GetFileName(target).StartsWith(CopyPrefix, StringComparison.Ordinal)
            ? target
            : null;

    /// <summary>After a reboot, another user can take the name of the last copy.</summary>
    private string? OwnCopy => Copy is { } copy && FileStatus.Read(copy)?.Owner == FileStatus.CurrentUser ? copy : null;

    public void Publish(byte[] key)
    {
        if ((!Exists && File.Exists(path)) || (OwnCopy is { } present && File.ReadAllBytes(present).AsSpan().SequenceEqual(key)))
            return;
        Remove();
        string copy = Path.Combine(FindFolder(), CopyPrefix + Convert.ToHexStringLower(SecureRandom.GetBytes(16)));
        // The link comes last, because other users can read the name in it.
        using IFile file = RealFileSystem.Instance.OpenFile(copy, FileOpenMode.CreateNew, FilePermissions.Private);
        try
        {
            file.Write(0, key);
            File.CreateSymbolicLink(path, copy);
        }
        catch
        {
            File.Delete(copy);
            throw;
        }
    }

    public void Remove()
    {
        if (OwnCopy is { } copy)
            File.Delete(copy);
        if (Exists)
            File.Delete(path);
    }

    private static string FindFolder() =>
        (Environment.GetEnvironmentVariable("RUNTIME_DIRECTORY") ?? "").Split(':').Append("/dev/shm").FirstOrDefault(MemoryFiles.Has)
        ?? throw new IOException("neither $RUNTIME_DIRECTORY nor /dev/shm is a tmpfs");
}
