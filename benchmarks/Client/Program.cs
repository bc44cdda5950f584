// One load through Etcd.Client; clientv3.go does the same through Go's client.
// Prints operations per second, microseconds of this process's CPU per operation, and its peak resident megabytes.
using System.Diagnostics;
using System.Globalization;
using Etcd.Client;
using Etcd.Protocol.Rpc;

if (args is not [var endpoint, ("put" or "get" or "watch") and var load, var length] || !int.TryParse(length, CultureInfo.InvariantCulture, out int seconds))
{
    Console.Error.WriteLine("usage: Client ENDPOINT put|get|watch SECONDS");
    return 2;
}

const int Callers = 100, Watches = 10_000;
string value = new('x', 256);
using var client = new EtcdClient(endpoint);
long done = 0;
await Task.WhenAll(Enumerable.Range(0, Callers).Select(i => client.Kv.PutAsync($"key/{i}", value)));
Task[] work = load == "watch" ? await StartWatchesAsync() : [.. Enumerable.Range(0, Callers).Select(i => CallAsync($"key/{i}"))];

await Task.Delay(TimeSpan.FromSeconds(1));
(long before, TimeSpan cpu, Stopwatch time) = (Interlocked.Read(ref done), Environment.CpuUsage.TotalTime, Stopwatch.StartNew());
await await Task.WhenAny([Task.Delay(TimeSpan.FromSeconds(seconds)), .. work]);
long count = Interlocked.Read(ref done) - before;
Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
    $"{count / time.Elapsed.TotalSeconds:0} {(Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count:0.0} {Process.GetCurrentProcess().PeakWorkingSet64 >> 20}"));
return 0;

async Task CallAsync(string key)
{
    while (true)
    {
        await (load == "put" ? client.Kv.PutAsync(key, value) : (Task)client.Kv.GetAsync(key));
        Interlocked.Increment(ref done);
    }
}

// Each write goes to all watches, and the next one waits until all have reported it.
async Task<Task[]> StartWatchesAsync()
{
    var reported = new SemaphoreSlim(0);
    var options = new WatchOptions { StartRevision = (await client.Kv.PutAsync("watched", value)).Header.Revision + 1 };
    Task[] watches = [.. Enumerable.Range(0, Watches).Select(async _ =>
    {
        await foreach (WatchResponse response in client.Watch.WatchAsync("watched", options))
        {
            if (Interlocked.Add(ref done, response.Events.Count) % Watches == 0)
                reported.Release();
        }
    })];
    await await Task.WhenAny([WriteAsync(1), .. watches]);
    return [WriteAsync(int.MaxValue), .. watches];

    async Task WriteAsync(int times)
    {
        for (int i = 0; i < times; i++)
        {
            await client.Kv.PutAsync("watched", value);
            await reported.WaitAsync();
        }
    }
}
