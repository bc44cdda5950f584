using System.Collections.Concurrent;
using System.Globalization;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Servers;

/// <summary>Writers that go on whatever happens to members, and remember what was acknowledged.</summary>
internal sealed class SteadyWriters : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, string> _acknowledged = new(StringComparer.Ordinal);
    private readonly Task[] _writers;
    private int _failures;

    public SteadyWriters(ProcessCluster cluster, int writers = 4) =>
        _writers = [.. Enumerable.Range(0, writers).Select(writer => Task.Run(() => WriteAsync(cluster, writer)))];

    public int Acknowledged => _acknowledged.Count;

    /// <summary>Waits for so many more acknowledged writes: the cluster works.</summary>
    public async Task WaitForAsync(int more)
    {
        int target = Acknowledged + more;
        await Wait.UntilAsync(() => Acknowledged >= target, "progress", () => $"{Acknowledged} writes succeeded, {_failures} failed");
    }

    /// <summary>Ends the writers and looks for everything that was acknowledged.</summary>
    public async Task StopAndCheckAsync(EtcdProcess member)
    {
        await StopAsync();
        using var client = new EtcdClient(member.Endpoint);
        RangeResponse all = await client.Kv.RangeAsync(KeyRange.All, CancellationToken.None);
        var stored = all.Kvs.ToDictionary(static kv => kv.Key.ToStringUtf8(), static kv => kv.Value.ToStringUtf8(), StringComparer.Ordinal);
        foreach ((string key, string value) in _acknowledged)
            Assert.Equal(value, stored.GetValueOrDefault(key));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
    }

    private async Task WriteAsync(ProcessCluster cluster, int writer)
    {
        for (int number = 0; !_stop.IsCancellationRequested; number++)
        {
            // A client per try, at the next member each time: members go away.
            using var client = new EtcdClient(cluster.Members[(writer + number) % cluster.Members.Count].Endpoint);
            try
            {
                for (; !_stop.IsCancellationRequested; number++)
                {
                    using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                    patience.CancelAfter(TimeSpan.FromSeconds(3));
                    string key = $"w{writer}/{number}", value = number.ToString(CultureInfo.InvariantCulture);
                    await client.Kv.PutAsync(key, value, patience.Token);
                    _acknowledged[key] = value;
                    await Task.Delay(2, CancellationToken.None);
                }
            }
            catch (Exception exception) when (exception is EtcdClientException or OperationCanceledException)
            {
                Interlocked.Increment(ref _failures);
            }
        }
    }
}
