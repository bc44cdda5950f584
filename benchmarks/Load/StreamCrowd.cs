using Google.Protobuf;

namespace Etcd.Benchmarks.Load;

/// <summary>Many <see cref="StreamConnection"/>s whose responses are counted together.</summary>
internal sealed class StreamCrowd : IDisposable
{
    public const string Watch = "/etcdserverpb.Watch/Watch", KeepAlive = "/etcdserverpb.Lease/LeaseKeepAlive";

    private readonly Arrivals _arrivals = new();
    private readonly StreamConnection[] _connections;
    private readonly Task _reading;

    private StreamCrowd(StreamConnection[] connections)
    {
        _connections = connections;
        _reading = Task.WhenAny(connections.Select(connection => connection.ReadAsync(_arrivals.Add))).Unwrap();
    }

    public static async Task<StreamCrowd> OpenAsync(string endpoint, string path, int connections, int callsEach)
    {
        StreamConnection[] all = [.. Enumerable.Range(0, connections).Select(_ => new StreamConnection(bufferBytes: (connections > 100 ? 20 : 256) * 1024))];
        await Task.WhenAll(all.Select(connection => connection.OpenAsync(endpoint, path, callsEach)));
        return new StreamCrowd(all);
    }

    /// <summary>Sends requests on every call and waits for that many responses in all.</summary>
    /// <param name="requestsOf">Of a connection, by its number.</param>
    public Task AskAsync(int responses, Func<int, IEnumerable<IMessage>> requestsOf) =>
        ExpectAsync(responses, () => Task.WhenAll(_connections.Select((connection, number) => connection.SendAsync(requestsOf(number)))));

    /// <exception cref="IOException">The server ended a call or a connection.</exception>
    public async Task ExpectAsync(int responses, Func<Task> cause)
    {
        Task all = _arrivals.Expect(responses);
        await cause();
        if (await Task.WhenAny(all, _reading) != all)
            throw new IOException("the server ended a connection", _reading.Exception);
    }

    public void Dispose() => Array.ForEach(_connections, static connection => connection.Dispose());
}
