using System.Collections.Concurrent;
using Etcd.Benchmarks.Load.Growth;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Neighbours;

/// <summary>Makes one mistake again and again, also after rejections.</summary>
internal sealed class CarelessApplication(SharedCluster cluster) : IDisposable
{
    private const int PutsPerTxn = 100, StoredKeys = 10_000;

    private static readonly string s_prefix = SharedCluster.PrefixOf(SharedCluster.Careless);
    private static readonly KeyRange s_everything = KeyRange.Prefix(s_prefix);
    private static readonly ByteString s_small = Value(ValueBytes), s_large = Value(500_000);
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly EtcdClientOptions _options = cluster.OptionsOf(SharedCluster.Careless);
    private readonly EtcdClient _client = new(cluster.OptionsOf(SharedCluster.Careless));
    private readonly ConcurrentBag<object> _leaked = [];
    private int _rounds, _served, _failed;
    private string? _firstFailure;

    public Task ConnectAsync() => _client.Kv.RangeAsync(s_prefix);

    /// <summary>Writes the keys that the floods read.</summary>
    public async Task StoreAsync()
    {
        for (int first = 0; first < StoredKeys; first += PutsPerTxn)
            await PutManyAsync(i => $"stored/{first + i}", s_small);
    }

    /// <returns>Two cells of the table: the rounds that were served and that failed, and the first error.</returns>
    public async Task<string> RunAsync(string mistake, TimeSpan length)
    {
        (int tasks, Func<int, Task> round) = Choose(mistake);
        Task end = Task.Delay(length);
        // Requests that still wait at the end are not waited for.
        await await Task.WhenAny(Enumerable.Range(0, tasks).Select(_ => Task.Run(() => RepeatAsync(round, end))).Append(end));
        return $"{_served} / {_failed} | {_firstFailure}";
    }

    public void Dispose() => _client.Dispose();

    private (int Tasks, Func<int, Task> Round) Choose(string mistake) => mistake switch
    {
        "none" => (1, _ => Task.WhenAll(PutAsync("key", s_small), Task.Delay(100))),
        "values" => (4, round => PutAsync($"{round}", s_large)),
        "history" => (4, _ => PutAsync("key", s_large)),
        "keys" => (4, round => PutManyAsync(i => $"{round:D40}/{i:D40}", ByteString.Empty)),
        "leases" => (64, _ => _client.Lease.GrantAsync(TimeSpan.FromDays(1))),
        "watches" => (4, LeakWatchesAsync),
        "connections" => (8, _ => LeakConnectionAsync()),
        "lists" => (64, _ => _client.Kv.RangeAsync(s_everything)),
        "old-watches" => (64, _ => WatchHistoryAsync()),
        "logins" => (32, _ => LogInAsync()),
        "transactions" => (64, _ => CountAndPutAsync()),
        _ => throw new ArgumentException($"unknown mistake {mistake}", nameof(mistake)),
    };

    private async Task RepeatAsync(Func<int, Task> round, Task end)
    {
        while (!end.IsCompleted)
        {
            try
            {
                await round(Interlocked.Increment(ref _rounds));
                Interlocked.Increment(ref _served);
            }
            catch (Exception failure) when (SharedCluster.IsFailure(failure))
            {
                Interlocked.Increment(ref _failed);
                _firstFailure ??= failure.Message;
                await Task.Delay(s_pauseAfterFailure);
            }
        }
    }

    private Task<PutResponse> PutAsync(string name, ByteString value) =>
        _client.Kv.PutAsync(new PutRequest { Key = Text(s_prefix + name), Value = value });

    private Task<TxnResponse> PutManyAsync(Func<int, string> name, ByteString value) => _client.Kv.TxnAsync(
        new TxnRequest { Success = { Enumerable.Range(0, PutsPerTxn).Select(i => Operation.Put(Text(s_prefix + name(i)), value)) } });

    private async Task LeakWatchesAsync(int round) =>
        _leaked.Add(await WatchStream.OpenAsync(_client, watches: 1000, i => WatchStream.On($"{s_prefix}{round}/{i}")));

    private async Task LeakConnectionAsync()
    {
        var client = new EtcdClient(_options);
        _leaked.Add(client);
        await client.Kv.RangeAsync(s_prefix);
    }

    private async Task WatchHistoryAsync()
    {
        await using WatchStream stream =
            await WatchStream.OpenAsync(_client, watches: 1, static _ => WatchStream.On(s_everything, startRevision: 1), StoredKeys);
    }

    /// <summary>On a new connection, because a member remembers the passwords that were right on an old one.</summary>
    private async Task LogInAsync()
    {
        using var client = new EtcdClient(_options with { Credentials = new(SharedCluster.Careless, SharedCluster.Password) });
        await client.AuthenticateAsync();
    }

    /// <summary>The put makes every member apply the transaction, with its reads.</summary>
    private Task<TxnResponse> CountAndPutAsync()
    {
        RequestOp count = Operation.Range(new RangeRequest { Key = s_everything.Key, RangeEnd = s_everything.End, CountOnly = true });
        RequestOp[] puts = [.. Enumerable.Range(0, 10).Select(static i => Operation.Put(Text($"{s_prefix}{i}"), s_small))];
        return _client.Kv.TxnAsync(new TxnRequest { Success = { count, puts } });
    }
}
