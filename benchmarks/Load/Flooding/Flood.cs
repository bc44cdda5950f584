using System.Net;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>One flood as it runs, wave after wave, and what its <see cref="FloodKind"/> can do in a wave.</summary>
/// <param name="prefix">Of its keys and roles: the floods of a pair must not overwrite each other's.</param>
internal sealed class Flood(FloodKind kind, string endpoint, string prefix, FloodOptions options, int mostConnections) : IDisposable
{
    private readonly EtcdClient[] _writers = [.. Enumerable.Range(0, 10).Select(_ => new EtcdClient(endpoint))];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{endpoint}") };
    private readonly FloodClients _crowd = new(endpoint, mostConnections);
    private readonly TaskCompletionSource _firstWave = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Tally _writes = new();

    public string Prefix => prefix;

    public int Scale => options.Scale;

    /// <summary>Ends the current step: the preparation, the waves or the cleanup.</summary>
    public CancellationToken Stop { get; private set; }

    public Task FirstWave => _firstWave.Task;

    /// <summary>Connections and writes together: served, waiting, rejected.</summary>
    public string Summary =>
        $"{_crowd.Tally.Served + _writes.Served} / {_crowd.Tally.Waiting} / {_crowd.Tally.Rejected + _writes.Rejected}"
        + (_crowd.WasCapped ? $" (at most {mostConnections} connections: ulimit -n)" : "");

    /// <summary>Writes what the waves read, and opens the connections for their writes while the member still takes connections.</summary>
    /// <exception cref="IOException">The member did not take the data.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        Stop = cancellationToken;
        await Task.WhenAll(_writers.Select(writer => writer.Kv.GetAsync(prefix, Stop)));
        await _http.GetStringAsync(new Uri("/version", UriKind.Relative), Stop);
        await kind.Prepare(this);
        if (_writes.Served < _writes.Tried)
            throw new IOException($"the member did not take the data of {kind.Name}: {_writes.Mistake ?? "rejected or timed out"}");
        _writes = new Tally();
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Stop = cancellationToken;
        try
        {
            while (true)
            {
                await kind.Wave(this);
                _firstWave.TrySetResult();
                await Task.Delay(50, Stop);
                await _crowd.CloseAsync();
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            await _crowd.CloseAsync();
        }
    }

    /// <summary>Why the flood has proved nothing; null if it has loaded the member.</summary>
    /// <param name="isAlone">In a pair, the other flood may have taken all connections, or all time for writes.</param>
    public string? Judge(bool isAlone)
    {
        if ((_crowd.Tally.Mistake ?? _writes.Mistake) is { } mistake)
            return $"{kind.Name} sends a wrong request: {mistake}";
        bool crowdGotIn = _crowd.Tally.Served + _crowd.Tally.Waiting > 0, writesGotIn = _writes.Served + _writes.Rejected > 0;
        bool isWhole = (crowdGotIn || _crowd.Tally.Tried == 0) && (writesGotIn || _writes.Tried == 0);
        return (crowdGotIn || writesGotIn) && (isWhole || !isAlone) ? null : $"{kind.Name} got nowhere";
    }

    public Task CleanUpAsync(CancellationToken cancellationToken)
    {
        Stop = cancellationToken;
        return kind.CleanUp?.Invoke(this, _writers[0]) ?? Task.CompletedTask;
    }

    /// <summary>The flood's main key without an argument, else one of its numbered keys.</summary>
    public ByteString Key(int? number = null) => Text($"{prefix}/{number}");

    /// <summary>Opens <see cref="Scale"/> times the crowd's connections.</summary>
    public Task CallAsync(string path, IMessage request, Crowd crowd) => CallUnscaledAsync(path, request, Scaled(crowd));

    public Task CallUnscaledAsync(string path, IMessage request, Crowd crowd) => _crowd.CallAsync(path, request, crowd, Stop);

    /// <inheritdoc cref="CallAsync"/>
    public Task SendAsync(string text, Crowd crowd) => _crowd.SendAsync(text, Scaled(crowd), Stop);

    /// <summary>Gives the member up to two seconds to respond to the crowd.</summary>
    public Task SettleAsync() => Task.WhenAny(_crowd.Responded, Task.Delay(TimeSpan.FromSeconds(2), Stop));

    /// <summary>Keeps the crowd for a quarter of the run, which in a minute outlasts the member's limits for stalled clients.</summary>
    /// <param name="meanwhile">Runs at least three times, and up to ten times a second.</param>
    public async Task HoldAsync(Func<Task>? meanwhile = null)
    {
        await SettleAsync();
        Task held = Task.Delay(options.Length / 4, Stop);
        for (int round = 0; meanwhile is not null && (round < 3 || !held.IsCompleted); round++)
            await Task.WhenAll(meanwhile(), Task.Delay(100, Stop));
        await held;
    }

    /// <summary>One write through the client library. It may be rejected, be disconnected or time out.</summary>
    public async Task WriteAsync(Func<EtcdClient, CancellationToken, Task> write)
    {
        _writes.CountTried();
        try
        {
            await write(_writers[_writes.Tried % _writers.Length], Stop);
            _writes.CountServed();
        }
        catch (EtcdClientException problem)
        {
            Stop.ThrowIfCancellationRequested();
            if (problem.Code is StatusCode.ResourceExhausted or StatusCode.Unavailable)
                _writes.CountRejected();
            else if (problem.Code is StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.Unimplemented)
                _writes.Mistake = problem.Description;
        }
    }

    public Task PutAsync(ByteString key, ByteString value) =>
        WriteAsync((client, stop) => client.Kv.PutAsync(new PutRequest { Key = key, Value = value }, stop));

    /// <summary>The numbered keys from 0 on, in transactions of about a megabyte.</summary>
    public Task PutKeysAsync(int keys, ByteString value) =>
        Parallel.ForEachAsync(
            Enumerable.Range(0, keys).Chunk(Math.Clamp((1 << 20) / value.Length, 1, 100)),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = Stop },
            async (part, _) => await WriteAsync((client, stop) =>
                client.Kv.TxnAsync(new TxnRequest { Success = { part.Select(number => Operation.Put(Key(number), value)) } }, stop)));

    /// <summary>Sets the flood's key of the v2 API.</summary>
    public async Task PutV2Async(int valueBytes)
    {
        _writes.CountTried();
        try
        {
            using var form = new FormUrlEncodedContent([new("value", new string('v', valueBytes))]);
            using HttpResponseMessage response = await _http.PutAsync(new Uri($"/v2/keys/{prefix}", UriKind.Relative), form, Stop);
            if (response.IsSuccessStatusCode)
                _writes.CountServed();
            else if (response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError)
                _writes.CountRejected();
            else
                _writes.Mistake = $"HTTP status {(int)response.StatusCode}";
        }
        catch (HttpRequestException)
        {
            _writes.CountRejected();
        }
    }

    public void Dispose()
    {
        _crowd.Dispose();
        _http.Dispose();
        Array.ForEach(_writers, static writer => writer.Dispose());
    }

    private Crowd Scaled(Crowd crowd) => crowd with { Connections = crowd.Connections * Scale };
}
