using System.Diagnostics;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>500 puts a second, whether or not the earlier ones are answered: a client that waited would hide most of a long pause.</summary>
internal static class PacedWriter
{
    public static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(2);

    /// <param name="file">Is made when measuring begins; deleting it ends the load.</param>
    public static async Task PrintAsync(string endpoint, string file)
    {
        using var client = new EtcdClient(endpoint);
        await WriteAsync(client, static elapsed => elapsed < WarmUp);
        await File.WriteAllTextAsync(file, "");
        double[] milliseconds = await WriteAsync(client, _ => File.Exists(file));
        Array.Sort(milliseconds);
        Print("p99_ms", milliseconds[(int)(milliseconds.Length * 0.99)]);
        Print("slowest_ms", milliseconds[^1]);
    }

    // On a thread of its own: timers have a resolution of several milliseconds.
    private static Task<double[]> WriteAsync(EtcdClient client, Func<TimeSpan, bool> goesOn) =>
        Task.Factory.StartNew(() => Task.WhenAll(StartPuts(client, goesOn)), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    private static List<Task<double>> StartPuts(EtcdClient client, Func<TimeSpan, bool> goesOn)
    {
        var put = new PutRequest { Key = Text("bench/paced"), Value = Value(ValueBytes) };
        List<Task<double>> puts = [];
        for (var time = Stopwatch.StartNew(); goesOn(time.Elapsed); Thread.Sleep(1))
        {
            while (puts.Count <= time.Elapsed / s_interval)
                puts.Add(TimeAsync(client, put));
        }
        return puts;
    }

    private static async Task<double> TimeAsync(EtcdClient client, PutRequest put)
    {
        long sent = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                await client.Kv.PutAsync(put);
                break;
            }
            catch (EtcdClientException) when (Stopwatch.GetElapsedTime(sent) < TimeSpan.FromMinutes(1))
            {
                await Task.Delay(100); // A server that stands still lets puts time out. They count until they are done.
            }
        }
        return Stopwatch.GetElapsedTime(sent).TotalMilliseconds;
    }
}
