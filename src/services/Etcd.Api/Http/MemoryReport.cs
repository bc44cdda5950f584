using System.Globalization;
using System.Runtime;
using System.Text;

namespace Etcd.Api.Http;

/// <summary>What the memory of this process is used for, as text: the database's pages, objects by their age, and everything else.</summary>
internal static class MemoryReport
{
    private const string Status = "/proc/self/status";

    // In the order of GCMemoryInfo.GenerationInfo.
    private static readonly string[] s_parts =
    [
        "objects, young", "objects, of middle age", "objects, old: growth here is what the server keeps (keys, watches, leases)", "objects over 85 kB: large values, answers, buffers", "buffers that the network uses",
    ];

    /// <param name="collectsFirst">What is left then is in use.</param>
    public static string Print(bool collectsFirst)
    {
        if (collectsFirst)
            GC.Collect();
        GCMemoryInfo memory = GC.GetGCMemoryInfo();
        var text = new StringBuilder();
        long anonymous = Read("RssAnon:"), mapped = Read("RssFile:");
        Line("resident memory", Environment.WorkingSet);
        Line("  of it pages of the database and the program: the kernel takes them back when it needs room", mapped);
        Line("  of it everything else", anonymous);
        Line("managed heap, in use", GC.GetTotalMemory(forceFullCollection: false));
        Line("managed heap, committed", memory.TotalCommittedBytes);
        Line("managed heap, limit", memory.TotalAvailableMemoryBytes);
        for (int i = 0; i < Math.Min(s_parts.Length, memory.GenerationInfo.Length); i++)
            Line("  " + s_parts[i], memory.GenerationInfo[i].SizeAfterBytes);
        Line("  free between objects", memory.FragmentedBytes);
        if (anonymous > 0)
            Line("outside of the managed heap: TLS, threads, the runtime", Math.Max(0, anonymous - memory.TotalCommittedBytes));
        Line("allocated since the start", GC.GetTotalAllocatedBytes());
        text.Append(CultureInfo.InvariantCulture, $"collections of generation 0, 1, 2: {GC.CollectionCount(0)}, {GC.CollectionCount(1)}, {GC.CollectionCount(2)}\n");
        text.Append(CultureInfo.InvariantCulture, $"time in pauses: {GC.GetTotalPauseDuration().TotalMilliseconds:0} ms; server collector: {GCSettings.IsServerGC}\n");
        return text.ToString();

        void Line(string name, long bytes) => text.Append(CultureInfo.InvariantCulture, $"{bytes / 1024,12} KiB  {name}\n");
    }

    /// <returns>Bytes; 0 where the kernel does not tell.</returns>
    private static long Read(string name)
    {
        if (!File.Exists(Status))
            return 0;
        string? line = File.ReadLines(Status).FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal));
        return line is not null && long.TryParse(line.AsSpan(name.Length).Trim().TrimEnd("kB").Trim(), CultureInfo.InvariantCulture, out long kilobytes) ? kilobytes * 1024 : 0;
    }
}
