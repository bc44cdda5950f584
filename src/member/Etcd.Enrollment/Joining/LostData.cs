using Etcd.Foundation.Files;
using Etcd.Server;
using Etcd.Store.AtRest;

namespace Etcd.Enrollment.Joining;

/// <summary>What is left of the data of a member that has lost its log. It is moved, never deleted.</summary>
internal sealed class LostData(IFileSystem files, MemberOptions options, TimeProvider clock)
{
    /// <summary>Each rejoin keeps a copy of the data, so a disk that damages every log would fill up.</summary>
    private const int MaxPerDay = 10;

    public bool HasRecurred => NamesIn(options.DataDirectory)
        .Count(name => name.StartsWith($"{MemberLayout.LostPrefix}{clock.GetUtcNow():yyyyMMdd}T", StringComparison.Ordinal)) >= MaxPerDay;

    /// <returns>Where it is afterwards.</returns>
    /// <exception cref="IOException">The disk refused.</exception>
    public string[] SetAside()
    {
        string name = $"{MemberLayout.LostPrefix}{clock.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}", logs = options.WalDirectory;
        List<string> kept = [];
        // A folder of its own may be a mount point, so its files move into a folder inside it.
        if (NamesIn(logs).Where(file => files.FileExists(Path.Combine(logs, file))).ToArray() is [_, ..] segments)
        {
            kept.Add(Path.GetFullPath(Path.Combine(logs, name)));
            files.CreateDirectory(kept[0]);
            foreach (string segment in segments)
                files.Rename(Path.Combine(logs, segment), Path.Combine(kept[0], segment));
            files.SyncDirectory(kept[0]);
            files.SyncDirectory(logs);
        }
        if (files.DirectoryExists(options.MemberDirectory))
        {
            kept.Add(Path.Combine(options.DataDirectory, name));
            files.Rename(options.MemberDirectory, kept[^1]);
            files.SyncDirectory(options.DataDirectory);
        }
        return [.. kept];
    }

    private IReadOnlyList<string> NamesIn(string folder) => folder.Length > 0 && files.DirectoryExists(folder) ? files.List(folder) : [];
}
