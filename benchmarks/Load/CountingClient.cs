using System.Diagnostics;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Benchmarks.Load;

/// <summary>Increments a counter and reads it back, on a connection of its own, without retries.</summary>
/// <remarks>The counter is the version of its key, which each put raises. So a duplicate, a lost write and a stale read all show.</remarks>
internal sealed class CountingClient(Uri endpoint) : IDisposable
{
    private const int MeanPauseMs = 30;

    private static readonly GrpcMethod<PutRequest, PutResponse> s_put = new("/etcdserverpb.KV/Put", PutResponse.Parser);
    private static readonly GrpcMethod<RangeRequest, RangeResponse> s_range = new("/etcdserverpb.KV/Range", RangeResponse.Parser);

    // Longer than a server lets a request wait.
    private static readonly CallOptions s_options = new() { Timeout = TimeSpan.FromSeconds(15) };

    private readonly GrpcChannel _channel = new(new GrpcTarget(endpoint.Host, endpoint.Port), new() { Tls = ClientTls.NewOptions() });
    private readonly ByteString _key = ByteString.CopyFromUtf8($"bench/counter/{Guid.NewGuid()}");
    private int _sentPuts, _acknowledgedPuts;

    public int Requests { get; private set; }

    public int Failed { get; private set; }

    public int WrongCounts { get; private set; }

    public TimeSpan LongestWait { get; private set; }

    public Task ConnectAsync() => CheckAsync();

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await CountAsync(IncrementAsync);
            await CountAsync(CheckAsync);
        }
    }

    public void Dispose() => _channel.Dispose();

    private async Task CountAsync(Func<Task> request)
    {
        await Task.Delay(Random.Shared.Next(2 * MeanPauseMs));
        long started = Stopwatch.GetTimestamp();
        Requests++;
        try
        {
            await request();
        }
        catch (Exception failure) when (failure is RpcException or NoConnectionException)
        {
            Failed++;
        }
        LongestWait = TimeSpan.FromTicks(Math.Max(LongestWait.Ticks, Stopwatch.GetElapsedTime(started).Ticks));
    }

    private async Task IncrementAsync()
    {
        _sentPuts++;
        await _channel.UnaryAsync(s_put, new PutRequest { Key = _key }, s_options, CancellationToken.None);
        _acknowledgedPuts++;
    }

    private async Task CheckAsync()
    {
        RangeResponse found = await _channel.UnaryAsync(s_range, new RangeRequest { Key = _key }, s_options, CancellationToken.None);
        long count = found.Kvs.FirstOrDefault()?.Version ?? 0;
        if (count < _acknowledgedPuts || count > _sentPuts)
            WrongCounts++;
    }
}
