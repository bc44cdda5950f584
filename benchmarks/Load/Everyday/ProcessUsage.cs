using System.Globalization;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>CPU time and context switches of a process and of each of its threads, by thread id.</summary>
internal sealed record ProcessUsage(long CpuNanoseconds, Dictionary<string, ThreadUsage> Threads)
{
    public long Switches => Threads.Values.Sum(static thread => thread.Switches);

    public static ProcessUsage Read(int process)
    {
        long cpu = Libc.CpuNanoseconds(process);
        Dictionary<string, ThreadUsage> threads = new(StringComparer.Ordinal);
        foreach (string folder in Directory.GetDirectories($"/proc/{process}/task"))
        {
            try
            {
                threads[Path.GetFileName(folder)] = ReadThread(folder);
            }
            catch (IOException) when (!Directory.Exists(folder))
            {
                // It has just exited.
            }
        }
        return new ProcessUsage(cpu, threads);
    }

    /// <summary>Threads that have exited in between become one, whose switches are unknown.</summary>
    public ProcessUsage Since(ProcessUsage earlier)
    {
        Dictionary<string, ThreadUsage> threads = new(Threads, StringComparer.Ordinal);
        foreach ((string id, ThreadUsage then) in earlier.Threads)
        {
            if (Threads.TryGetValue(id, out ThreadUsage? now))
                threads[id] = new ThreadUsage(now.Name, now.CpuNanoseconds - then.CpuNanoseconds, now.Switches - then.Switches);
        }
        long cpu = CpuNanoseconds - earlier.CpuNanoseconds;
        if (earlier.Threads.Keys.Any(id => !Threads.ContainsKey(id)))
            threads[""] = new ThreadUsage("(exited)", cpu - threads.Values.Sum(static thread => thread.CpuNanoseconds), 0);
        return new ProcessUsage(cpu, threads);
    }

    private static ThreadUsage ReadThread(string folder)
    {
        string[] status = File.ReadAllLines($"{folder}/status");
        string Field(string name) => status.First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..].Trim();
        long switches = Number(Field("voluntary_ctxt_switches:")) + Number(Field("nonvoluntary_ctxt_switches:"));
        return new ThreadUsage(Field("Name:"), Number(File.ReadAllText($"{folder}/schedstat").Split(' ')[0]), switches);
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
