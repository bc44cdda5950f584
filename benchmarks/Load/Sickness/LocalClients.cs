using System.Collections.Concurrent;
using System.Diagnostics;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Sickness;

internal enum SampleKind
{
    Put,
    Get,
    Event,
}

/// <summary>One request or watch event at a member.</summary>
/// <param name="Sender">The member that got the request; for an event, the member that got the put.</param>
/// <param name="Sent">The timestamp of that request.</param>
internal sealed record Sample(SampleKind Kind, int Member, int Sender, long Sent, string? Failure = null)
{
    public double Milliseconds { get; } = Stopwatch.GetElapsedTime(Sent).TotalMilliseconds;
}

/// <summary>Clients that each know one member: 25 puts and 25 linearizable gets a second there, and a watch of all puts.</summary>
/// <remarks>Requests are sent on schedule, because a client that waited would hide most of a stall. They are never retried, and each
/// put has a key of its own, so a key with a second version is a write that the server repeated.</remarks>
internal sealed class LocalClients(string[] endpoints) : IDisposable
{
    private const string Prefix = "sick/";
    private const int RequestsPerSecond = 150;

    private static readonly GrpcMethod<PutRequest, PutResponse> s_put = new("/etcdserverpb.KV/Put", PutResponse.Parser);
    private static readonly GrpcMethod<RangeRequest, RangeResponse> s_range = new("/etcdserverpb.KV/Range", RangeResponse.Parser);
    private static readonly ByteString s_value = Value(1000);

    // Longer than a server lets a request wait.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);
    private static readonly CallOptions s_options = new() { Timeout = s_patience };

    private readonly GrpcChannel[] _channels = [.. endpoints.Select(static endpoint => new Uri($"https://{endpoint}"))
        .Select(static url => new GrpcChannel(new GrpcTarget(url.Host, url.Port), new() { Tls = ClientTls.NewOptions() }))];

    private readonly ConcurrentDictionary<ByteString, (int Member, long Sent)> _sent = new();
    private readonly ConcurrentStack<ByteString> _acknowledged = new();
    private readonly ConcurrentDictionary<(int Member, ByteString Key), int> _events = new();
    private readonly TaskCompletionSource _firstEvent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _staleReads;

    public Task FirstEvent => _firstEvent.Task;

    public ConcurrentQueue<Sample> Samples { get; } = new();

    /// <summary>Acknowledged puts that a member or its watch lacks at the end.</summary>
    public HashSet<ByteString> Lost { get; } = [];

    /// <summary>Puts that a member applied, or its watch delivered, more than once.</summary>
    public HashSet<ByteString> Repeated { get; } = [];

    /// <summary>Gets that did not find the put that was acknowledged last before them.</summary>
    public int StaleReads => _staleReads;

    /// <summary>Sends requests until the token is cancelled, waits for their responses, and compares what the members have.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var abandoned = new CancellationTokenSource();
        var watching = Task.WhenAll(endpoints.Select((_, member) => WatchAsync(member, abandoned.Token)));
        // On a thread of its own, because timers have a resolution of several milliseconds.
        await Task.WhenAll(await Task.Factory.StartNew(
            () => SendOnSchedule(stopping), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        for (int member = 0; member < endpoints.Length; member++)
            await CompareAsync(member);
        await abandoned.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // A watch that failed has shown as lost puts.
    }

    public void Dispose() => Array.ForEach(_channels, static channel => channel.Dispose());

    private List<Task> SendOnSchedule(CancellationToken stopping)
    {
        List<Task> requests = [];
        for (var time = Stopwatch.StartNew(); !stopping.IsCancellationRequested; Thread.Sleep(1))
        {
            while (requests.Count <= time.Elapsed.TotalSeconds * RequestsPerSecond)
                requests.Add(TimeAsync(requests.Count));
        }
        return requests;
    }

    private async Task TimeAsync(int number)
    {
        (int member, long sent) = (number % endpoints.Length, Stopwatch.GetTimestamp());
        SampleKind kind = number % 2 == 0 ? SampleKind.Put : SampleKind.Get;
        try
        {
            await (kind == SampleKind.Put ? PutAsync(member, Text($"{Prefix}{number}"), sent) : GetAsync(member));
            Samples.Enqueue(new Sample(kind, member, member, sent));
        }
        catch (Exception failure) when (failure is RpcException or NoConnectionException)
        {
            Samples.Enqueue(new Sample(kind, member, member, sent, failure.Message));
        }
    }

    private async Task PutAsync(int member, ByteString key, long sent)
    {
        _sent[key] = (member, sent);
        await _channels[member].UnaryAsync(s_put, new PutRequest { Key = key, Value = s_value }, s_options, CancellationToken.None);
        _acknowledged.Push(key);
    }

    private async Task GetAsync(int member)
    {
        bool mustExist = _acknowledged.TryPeek(out ByteString? key);
        if ((await RangeAsync(member, new RangeRequest { Key = key ?? Text(Prefix) })).Count == 0 && mustExist)
            Interlocked.Increment(ref _staleReads);
    }

    private Task<RangeResponse> RangeAsync(int member, RangeRequest request) =>
        _channels[member].UnaryAsync(s_range, request, s_options, CancellationToken.None);

    private async Task WatchAsync(int member, CancellationToken abandoned)
    {
        using EtcdClient client = ClientTls.NewClient(endpoints[member]);
        await using Watcher watcher = client.Watch.Open(KeyRange.All, new WatchOptions { StartRevision = 1 });
        while (true)
        {
            foreach (Event change in (await watcher.NextAsync(abandoned)).Events)
            {
                (int sender, long sent) = _sent[change.Kv.Key];
                Samples.Enqueue(new Sample(SampleKind.Event, member, sender, sent));
                _events.AddOrUpdate((member, change.Kv.Key), 1, static (_, count) => count + 1);
                _firstEvent.TrySetResult();
            }
        }
    }

    private async Task CompareAsync(int member)
    {
        RangeResponse all = await RangeAsync(member, new() { Key = KeyRange.All.Key, RangeEnd = KeyRange.All.End, KeysOnly = true });
        IEnumerable<ByteString> unseen = _acknowledged.Where(key => !_events.ContainsKey((member, key)));
        for (var time = Stopwatch.StartNew(); unseen.Any() && time.Elapsed < s_patience;)
            await Task.Delay(20);
        Lost.UnionWith(_acknowledged.Except(all.Kvs.Select(static kv => kv.Key)).Concat(unseen));
        Repeated.UnionWith(
            all.Kvs.Where(kv => kv.Version > 1 || _events.GetValueOrDefault((member, kv.Key)) > 1).Select(static kv => kv.Key));
    }
}
