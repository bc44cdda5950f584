using System.Diagnostics;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>An ordinary client of one member: a small put and a linearizable get, twenty times a second, on a connection that is older than
/// the flood. It must never be rejected or disconnected. A call may fail in an election, if a later one is served in time.</summary>
internal sealed class SteadyClient : IDisposable
{
    private const string Prefix = "steady/";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly MemberProcess _member;
    private readonly TimeSpan _patience;
    private readonly Action<string> _fail;
    private readonly EtcdClient _client;
    private readonly List<string> _acknowledged = [];
    private bool _mayBeFull;
    private int _connections;
    private int _puts;

    /// <param name="mayBeFull">A flood fills the member with data, so that puts may be rejected until that data is deleted.</param>
    public SteadyClient(MemberProcess member, TimeSpan patience, bool mayBeFull, Action<string> fail)
    {
        (_member, _patience, _mayBeFull, _fail) = (member, patience, mayBeFull, fail);
        _client = new EtcdClient(new EtcdClientOptions { Endpoints = [member.Endpoint], ConfigureChannel = CountConnections });
    }

    /// <summary>Keys; each is its own value.</summary>
    public IReadOnlyList<string> Acknowledged => _acknowledged;

    public int RejectedPuts { get; private set; }

    /// <summary>From sending a put until a put and a get were served.</summary>
    public TimeSpan LongestWait { get; private set; }

    public Task ConnectAsync(CancellationToken cancellationToken) => _client.Kv.GetAsync(Prefix, cancellationToken);

    /// <summary>Until the flood is over. The last put and get are waited for.</summary>
    public async Task RunAsync(CancellationToken flooding)
    {
        while (await ServeAsync(mayRetryRejections: false) && !flooding.IsCancellationRequested)
            await Task.Delay(s_pause, CancellationToken.None);
    }

    /// <summary>Looks for the writes of all steady clients on this member.</summary>
    /// <returns>A revision that the member has.</returns>
    public async Task<long> VerifyAsync(string[] acknowledged, CancellationToken cancellationToken)
    {
        RangeResponse found = await _client.Kv.RangeAsync(KeyRange.Prefix(Prefix), cancellationToken);
        string[] lost =
            [.. acknowledged.Except(found.Kvs.Where(static pair => pair.Key == pair.Value).Select(static pair => pair.Key.ToStringUtf8()))];
        if (lost.Length > 0)
            _fail($"{_member.Name} lacks {lost.Length} acknowledged writes, such as {lost[0]}");
        return found.Header.Revision;
    }

    public Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellationToken) =>
        _client.Maintenance.HashKvAsync(_member.Endpoint, revision, cancellationToken);

    /// <summary>When the floods and their data are gone, a put must succeed, and a new client must get in.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        // A follower frees the memory of deleted data some time after the leader.
        bool wasFull = _mayBeFull;
        _mayBeFull = false;
        await ServeAsync(mayRetryRejections: wasFull);
        if (_connections > 1)
            _fail($"{_member.Name} closed the connection of an ordinary client");
        using var newcomer = new EtcdClient(_member.Endpoint);
        await newcomer.Kv.GetAsync(Prefix, cancellationToken);
    }

    public void Dispose() => _client.Dispose();

    private void CountConnections(global::Grpc.Net.Client.GrpcChannelOptions channel)
    {
        var handler = (SocketsHttpHandler)channel.HttpHandler!;
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect = handler.ConnectCallback!;
        handler.ConnectCallback = (context, cancellationToken) =>
        {
            Interlocked.Increment(ref _connections);
            return connect(context, cancellationToken);
        };
    }

    /// <returns>False if it has reported a failure.</returns>
    private async Task<bool> ServeAsync(bool mayRetryRejections)
    {
        string problem = "";
        using var limit = new CancellationTokenSource(_patience);
        for (var waiting = Stopwatch.StartNew(); !limit.IsCancellationRequested; await Task.Delay(s_pause))
        {
            try
            {
                await PutAndGetAsync(limit.Token);
                return true;
            }
            catch (EtcdClientException rejection) when (rejection.Code == StatusCode.ResourceExhausted && !mayRetryRejections)
            {
                _fail($"{_member.Name} rejected an ordinary request: {rejection.Description}");
                return false;
            }
            catch (Exception failure) when (failure is EtcdClientException or OperationCanceledException)
            {
                problem = limit.IsCancellationRequested ? "no response" : failure.Message;
            }
            finally
            {
                LongestWait = TimeSpan.FromTicks(Math.Max(LongestWait.Ticks, waiting.Elapsed.Ticks));
            }
        }
        _fail($"{_member.Name} served no ordinary put and get for {_patience.TotalSeconds} s: {problem}");
        return false;
    }

    private async Task PutAndGetAsync(CancellationToken cancellationToken)
    {
        string key = $"{Prefix}{_member.Name}/{_puts++}";
        try
        {
            await _client.Kv.PutAsync(key, key, cancellationToken);
            _acknowledged.Add(key);
        }
        catch (EtcdClientException rejection) when (rejection.Code == StatusCode.ResourceExhausted && _mayBeFull)
        {
            RejectedPuts++;
        }
        string last = _acknowledged.LastOrDefault(key);
        if (await _client.Kv.GetStringAsync(last, cancellationToken) != last && _acknowledged.Count > 0)
            _fail($"{_member.Name} did not return an acknowledged write");
    }
}
