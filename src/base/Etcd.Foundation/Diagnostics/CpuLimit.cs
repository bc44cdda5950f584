using System.Globalization;

namespace Etcd.Foundation.Diagnostics;

/// <summary>The CPU limit of a Linux control group, as a container's limit or systemd's <c>CPUQuota</c> sets it.</summary>
/// <param name="Periods">The scheduler's periods in which the group has run.</param>
/// <param name="ThrottledPeriods">Those in which it has used up its limit, and had to wait.</param>
public sealed record CpuLimit(long Millicores, long Periods, long ThrottledPeriods)
{
    /// <summary>Reads the lowest limit of this process's group and the groups above it, such as its pod or slice.</summary>
    /// <param name="root">The folder that has <c>proc</c> and <c>sys</c>.</param>
    /// <returns>Null if there is none, or it cannot be read.</returns>
    public static CpuLimit? Read(string root = "/")
    {
        try
        {
            return FindGroups(root).Select(ReadGroup).OfType<CpuLimit>().MinBy(static limit => (limit.Millicores, -limit.ThrottledPeriods));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static CpuLimit? ReadGroup(string group)
    {
        string[] quota = File.Exists(Path.Join(group, "cpu.max"))
            ? ReadWords(group, "cpu.max")
            : [.. ReadWords(group, "cpu.cfs_quota_us"), .. ReadWords(group, "cpu.cfs_period_us")];
        if (quota.Select(ParseCount).ToArray() is not [> 0 and var allowed, > 0 and var period])
            return null;
        string[] counters = ReadWords(group, "cpu.stat");
        return new CpuLimit(1000 * allowed / period, FindCounter(counters, "nr_periods"), FindCounter(counters, "nr_throttled"));
    }

    private static IEnumerable<string> FindGroups(string root)
    {
        string[][] groups = [.. ReadWords(root, "proc/self/cgroup").Select(static line => line.Split(':', 3))];
        string[]? ofVersion1 = groups.FirstOrDefault(static group => group is [_, var names, _] && names.Split(',').Contains("cpu"));
        if ((ofVersion1 ?? groups.FirstOrDefault(static group => group is ["0", "", _])) is not [_, _, var path])
            yield break;
        string mount = Path.Join(root, ofVersion1 is null ? "sys/fs/cgroup" : "sys/fs/cgroup/cpu");
        // A container may be told its path on the host, while its own group is mounted as the root.
        for (string? group = Directory.Exists(mount + path) ? path : "/"; group is not null; group = Path.GetDirectoryName(group))
            yield return mount + group;
    }

    private static string[] ReadWords(string folder, string name) => Path.Join(folder, name) is var path && File.Exists(path)
        ? File.ReadAllText(path).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
        : [];

    private static long FindCounter(string[] words, string name) => ParseCount(words.SkipWhile(word => word != name).ElementAtOrDefault(1));

    private static long ParseCount(string? word) =>
        long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long count) ? count : 0;
}
