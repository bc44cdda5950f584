using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>Writers, readers and one watch that use the API server all year. Nothing is retried.</summary>
internal sealed class Load : IAsyncDisposable
{
    /// <summary>Each has one request in flight at most.</summary>
    public const int Clients = Writers + Readers;

    public const string KeyPrefix = "/registry/configmaps/load/";

    private const int Writers = 3, Readers = 2;
    private const string Objects = "namespaces/load/configmaps";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly KubeApiServer _api;
    private readonly Ledger _ledger;
    private readonly Lock _lock = new();
    private readonly int[] _successes = new int[Clients];
    private readonly CancellationTokenSource _stopClients = new(), _stopWatch = new();
    private readonly Task[] _clients;
    private readonly Task _watch;
    private Tally _tally = Tally.Empty;
    private volatile string? _newestKept;

    private Load(KubeApiServer api, Ledger ledger, StreamReader watch)
    {
        (_api, _ledger) = (api, ledger);
        _watch = WatchAsync(watch);
        _clients = [.. Enumerable.Range(0, Clients).Select(client => client < Writers ? WriteAsync(client) : ReadAsync(client))];
    }

    public static async Task<Load> StartAsync(KubeApiServer api, Ledger ledger)
    {
        await api.CreateNamespaceAsync("load");
        return new Load(api, ledger, await api.WatchAsync(Objects));
    }

    /// <summary>The requests since the last call.</summary>
    public Tally TakeTally()
    {
        lock (_lock)
        {
            Tally taken = _tally;
            _tally = Tally.Empty;
            return taken;
        }
    }

    /// <summary>Waits until each client is served ten more times. Throws if one got a wrong response, or the watch has ended.</summary>
    public async Task WaitForProgressAsync()
    {
        int[] before = [.. _successes];
        Task[] all = [_watch, .. _clients];
        await Wait.UntilAsync(
            () => all.Any(static task => task.IsFaulted) || _successes.Zip(before).All(static one => one.First >= one.Second + 10),
            "every client is served");
        await Task.WhenAll(all.Where(static task => task.IsFaulted));
    }

    /// <summary>The watch goes on.</summary>
    public async Task StopClientsAsync()
    {
        await _stopClients.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopClients.CancelAsync();
        await _stopWatch.CancelAsync();
        await Task.WhenAll([_watch, .. _clients]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopClients.Dispose();
        _stopWatch.Dispose();
    }

    private async Task WriteAsync(int client)
    {
        for (int number = 0; !_stopClients.IsCancellationRequested; number++)
        {
            string name = $"w{client}-{number}";
            if (!await ChangeAsync(client, name, Change.Added) || !await ChangeAsync(client, name, Change.Modified))
                continue;
            if (number % 2 == 0)
                _newestKept = name;
            else
                await ChangeAsync(client, name, Change.Deleted);
        }
    }

    private async Task<bool> ChangeAsync(int client, string name, Change change)
    {
        JsonObject body = KubeApiServer.ConfigMap(name, Ledger.Text(name, change));
        _ledger.Sent(name, change);
        JsonNode? response = await (change switch
        {
            Change.Added => CountAsync(client, HttpMethod.Post, Objects, body),
            Change.Modified => CountAsync(client, HttpMethod.Put, $"{Objects}/{name}", body),
            _ => CountAsync(client, HttpMethod.Delete, $"{Objects}/{name}"),
        });
        if (response is not null)
            _ledger.Acknowledged(name, change);
        return response is not null;
    }

    /// <summary>The API server takes one object from etcd, and a list from its cache once etcd's watch has confirmed that.</summary>
    private async Task ReadAsync(int client)
    {
        await Wait.UntilAsync(() => _newestKept is not null || _stopClients.IsCancellationRequested, "the first object is written");
        for (bool asList = false; !_stopClients.IsCancellationRequested; asList = !asList)
        {
            string name = _newestKept!, path = asList ? $"{Objects}?fieldSelector=metadata.name%3D{name}" : $"{Objects}/{name}";
            if (await CountAsync(client, HttpMethod.Get, path) is not { } response)
                continue;
            JsonNode? read = asList ? response["items"]!.AsArray().SingleOrDefault() : response;
            Assert.Equal(Ledger.Text(name, Change.Modified), (string?)read?["data"]!["text"]);
        }
    }

    /// <summary>Null if the request failed. "Not found" is a wrong response, which no event excuses.</summary>
    private async Task<JsonNode?> CountAsync(int client, HttpMethod method, string path, JsonObject? body = null)
    {
        await Task.Delay(s_pause);
        long started = Stopwatch.GetTimestamp();
        (JsonNode? response, string? failure) = (null, null);
        try
        {
            response = await _api.SendAsync(method, path, body);
            Interlocked.Increment(ref _successes[client]);
        }
        catch (HttpRequestException error) when (error.StatusCode != HttpStatusCode.NotFound)
        {
            failure = $"{DateTime.UtcNow:HH:mm:ss.fff} {error.Message}";
        }
        lock (_lock)
            _tally = _tally.With(Stopwatch.GetElapsedTime(started), failure);
        return response;
    }

    private async Task WatchAsync(StreamReader watch)
    {
        using (watch)
        {
            while (await watch.ReadLineAsync(_stopWatch.Token) is { } line)
            {
                JsonNode one = JsonNode.Parse(line)!;
                Assert.True(Enum.TryParse((string?)one["type"], ignoreCase: true, out Change change), $"the watch delivered {line}");
                JsonNode metadata = one["object"]!["metadata"]!;
                _ledger.Watched((string)metadata["name"]!, change, long.Parse((string)metadata["resourceVersion"]!));
            }
        }
        Assert.Fail("the API server has ended the watch");
    }
}
