using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Etcd.Foundation.Platform;

/// <summary>A process of this machine, as /proc shows it. A list is empty if the process has ended, or this user may not see it.</summary>
public sealed record RunningProcess(int Id)
{
    public string Folder => $"/proc/{Id.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>The program and its arguments.</summary>
    public string[] ReadCommand() => ReadList("cmdline", '\0');

    /// <summary>The variables that it was started with.</summary>
    public Dictionary<string, string> ReadVariables() => ReadList("environ", '\0').Select(static entry => entry.Split('=', 2))
        .Where(static pair => pair.Length == 2).DistinctBy(static pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>The system service of systemd that it belongs to; null if there is none.</summary>
    public string? ReadService() => ReadList("cgroup", '\n').Select(static line => line.Split(':', 3))
        .Where(static fields => fields is [_, "" or "name=systemd", _] && !fields[2].Contains("/user@", StringComparison.Ordinal))
        .Select(static fields => Path.GetFileName(fields[2])).FirstOrDefault(static name => Path.GetExtension(name) == ".service");

    /// <returns>In UTC; null if it has ended.</returns>
    public DateTime? ReadStartTime()
    {
        try
        {
            using var process = Process.GetProcessById(Id);
            return process.StartTime.ToUniversalTime();
        }
        catch (Exception ended) when (ended is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }

    /// <summary>The TCP ports on which it listens.</summary>
    public int[] ReadListeningPorts()
    {
        // "0: 0100007F:094B 00000000:0000 0A …": the local address and port, the state, and as the tenth field the socket's inode.
        const string Listening = "0A";
        HashSet<string?> open = [.. ReadDescriptors().Select(static descriptor => descriptor.Target)];
        return
        [
            .. from line in ReadList("net/tcp", '\n').Concat(ReadList("net/tcp6", '\n'))
               let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
               where fields is [_, _, _, Listening, _, _, _, _, _, var inode, ..] && open.Contains($"socket:[{inode}]")
               select int.Parse(fields[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture),
        ];
    }

    /// <summary>Whether it holds a lock of <c>flock</c> on a file.</summary>
    /// <param name="name">It is compared first, because asking about another program's file may wait for a dead NFS server.</param>
    internal bool HasLocked(string name, (ulong Device, ulong Inode) file) => ReadDescriptors().Any(descriptor =>
        Path.GetFileName(descriptor.Target) == name && FileStatus.IdentityOf($"{Folder}/fd/{descriptor.Number}") == file
        && ReadList($"fdinfo/{descriptor.Number}", '\n').Any(static line => line.Contains("FLOCK", StringComparison.Ordinal)));

    /// <returns>None on other systems than Linux.</returns>
    public static IEnumerable<RunningProcess> List() => !Os.IsLinux || !Directory.Exists("/proc") ? [] :
        from folder in Directory.EnumerateDirectories("/proc")
        let name = Path.GetFileName(folder)
        where name.All(char.IsAsciiDigit)
        select new RunningProcess(int.Parse(name, CultureInfo.InvariantCulture));

    private (string Number, string? Target)[] ReadDescriptors()
    {
        try
        {
            return [.. Directory.EnumerateFileSystemEntries($"{Folder}/fd").Select(link => (Path.GetFileName(link), TargetOf(link)))];
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return [];
        }

        // A descriptor that is closed meanwhile must not hide the others.
        static string? TargetOf(string link)
        {
            try
            {
                return new FileInfo(link).LinkTarget;
            }
            catch (IOException)
            {
                return null;
            }
        }
    }

    private string[] ReadList(string name, char terminator)
    {
        try
        {
            return File.ReadAllText($"{Folder}/{name}").Split(terminator)[..^1];
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
