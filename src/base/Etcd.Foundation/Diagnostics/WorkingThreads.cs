using System.Globalization;

namespace Etcd.Foundation.Diagnostics;

/// <summary>Lists the threads of this process from what the kernel tells of them in /proc, without stopping them.</summary>
/// <remarks>No stacks: the runtime tells that of the calling thread only, and to guess those of others from their memory could end the process.
/// A debugger shows them.</remarks>
public static class WorkingThreads
{
    private const string Tasks = "/proc/self/task", OpenFiles = "/proc/self/fd";
    private const string Unknown = "?";
    private const int TicksPerSecond = 100; // USER_HZ: what /proc counts in on every Linux.

    // Places in the file "stat" after the name, which stands in parentheses and may hold blanks.
    private const int StateField = 0, UserTimeField = 11, SystemTimeField = 12;

    /// <summary>In the order in which they were started. Empty on systems without /proc.</summary>
    public static IReadOnlyList<WorkingThread> Read() => Read(Tasks);

    internal static IReadOnlyList<WorkingThread> Read(string tasks)
    {
        try
        {
            return [.. Directory.GetDirectories(tasks).Select(ReadThread).OfType<WorkingThread>()];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static WorkingThread? ReadThread(string task)
    {
        string stat = ReadText(task, "stat");
        int open = stat.IndexOf('(', StringComparison.Ordinal), close = stat.LastIndexOf(')');
        string id = Path.GetFileName(task);
        if (open < 0 || close < open)
            return Directory.Exists(task) ? new WorkingThread(id, Unknown, Unknown, TimeSpan.Zero, "") : null; // It has ended since it was listed.
        string[] fields = stat[(close + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        double seconds = (NumberAt(fields, UserTimeField) + NumberAt(fields, SystemTimeField)) / (double)TicksPerSecond;
        return new WorkingThread(id, stat[(open + 1)..close], fields.ElementAtOrDefault(StateField) ?? Unknown, TimeSpan.FromSeconds(seconds), WaitOf(task));
    }

    private static string WaitOf(string task)
    {
        // "202 0x… 0x… …" within a system call, "-1 …" without one, or "running".
        string[] call = ReadText(task, "syscall").Split(' ');
        string place = ReadText(task, "wchan");
        string name = "";
        if (int.TryParse(call[0], NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            SystemCall? known = SystemCall.Find(number);
            name = known?.Name ?? $"system call {number.ToString(CultureInfo.InvariantCulture)}";
            if (known is { HasFile: true } && call.Length > 1 && FileOf(call[1]) is { } file)
                name += " " + file;
        }
        return place is "" or "0" ? name : $"{name} ({place})".TrimStart();
    }

    /// <param name="descriptor">As the kernel prints it: 0x2.</param>
    private static string? FileOf(string descriptor)
    {
        if (!descriptor.StartsWith("0x", StringComparison.Ordinal) || !ulong.TryParse(descriptor.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong number))
            return null;
        try
        {
            // The upper half of the register may hold anything.
            return new FileInfo(Path.Combine(OpenFiles, ((uint)number).ToString(CultureInfo.InvariantCulture))).LinkTarget;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null; // Closed meanwhile.
        }
    }

    private static long NumberAt(string[] fields, int index) =>
        long.TryParse(fields.ElementAtOrDefault(index), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;

    /// <returns>Empty if the thread has ended, or the kernel does not tell.</returns>
    private static string ReadText(string task, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(task, file)).Trim();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
