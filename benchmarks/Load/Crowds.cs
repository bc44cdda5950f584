using System.Diagnostics;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>Loads of very many watchers, leases or connections.</summary>
internal static class Crowds
{
    private const int FewConnections = 10;

    /// <summary>One writer, many watchers of its key on few connections: every event goes to all of them, and the next write goes
    /// out when all have it, so that no server can merge or lag.</summary>
    public static async Task WatchOneKeyAsync(string endpoint, int watchers, TimeSpan duration)
    {
        using var client = new EtcdClient(endpoint);
        using StreamCrowd crowd = await StreamCrowd.OpenAsync(endpoint, StreamCrowd.Watch, FewConnections, watchers / FewConnections);
        await crowd.AskAsync(watchers, static _ => [WatchOf("bench/watched")]);
        var put = new PutRequest { Key = Text("bench/watched"), Value = Value(ValueBytes) };
        Print("events_per_second", watchers * await RoundsPerSecondAsync(duration, () => crowd.ExpectAsync(watchers, () => client.Kv.PutAsync(put))));
    }

    /// <summary>Each connection renews a hundred leases on one stream, as a client with many sessions does.</summary>
    public static async Task RenewAsync(string endpoint, TimeSpan duration)
    {
        const int Each = 100, Leases = FewConnections * Each;
        using var client = new EtcdClient(endpoint);
        await Task.WhenAll(Enumerable.Range(1, Leases).Select(id => client.Lease.GrantAsync(600, id)));
        using StreamCrowd crowd = await StreamCrowd.OpenAsync(endpoint, StreamCrowd.KeepAlive, FewConnections, callsEach: 1);
        Task RenewAllAsync() => crowd.AskAsync(Leases, static number => Enumerable.Range(1 + (number * Each), Each).Select(static id => new LeaseKeepAliveRequest { ID = id }));
        Print("renewals_per_second", Leases * await RoundsPerSecondAsync(duration, RenewAllAsync));
    }

    /// <summary>All clients connect at once and watch keys of their own; then all of them restart.</summary>
    public static async Task ConnectAsync(string endpoint, int clients, int watchesEach)
    {
        for (int start = 0; start < 2; start++)
        {
            using StreamCrowd crowd = await StreamCrowd.OpenAsync(endpoint, StreamCrowd.Watch, clients, callsEach: 1);
            await crowd.AskAsync(clients * watchesEach, number => Enumerable.Range(0, watchesEach).Select(watch => WatchOf($"w/{number}/{watch}")));
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Grants leases with a key each that all end in one second, and returns shortly before it.</summary>
    public static async Task GrantAsync(string endpoint, int leases, TimeSpan end)
    {
        using var client = new EtcdClient(endpoint);
        var time = Stopwatch.StartNew();
        await Parallel.ForAsync(1, leases + 1, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (id, cancellationToken) =>
        {
            await client.Lease.GrantAsync((long)Math.Ceiling((end - time.Elapsed).TotalSeconds), id, cancellationToken);
            await client.Kv.PutAsync(new PutRequest { Key = Text($"leased/{id}"), Lease = id }, cancellationToken);
        });
        TimeSpan left = end - time.Elapsed - PacedWriter.WarmUp;
        await Task.Delay(left > TimeSpan.Zero ? left : throw new TimeoutException($"granting took {time.Elapsed}: let the leases end later"));
    }

    private static WatchRequest WatchOf(string key) => new() { CreateRequest = new WatchCreateRequest { Key = Text(key) } };

    private static async Task<double> RoundsPerSecondAsync(TimeSpan duration, Func<Task> round)
    {
        var time = Stopwatch.StartNew();
        long rounds = 0;
        for (; time.Elapsed < duration; rounds++)
            await round();
        return rounds / time.Elapsed.TotalSeconds;
    }
}
