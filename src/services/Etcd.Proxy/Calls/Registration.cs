using System.Buffers;
using System.Text.Json;
using Etcd.Client;
using Etcd.Foundation.GoText;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Proxy.Calls;

/// <summary>The list of a cluster's proxies: a key for each under a common prefix, on a lease that its proxy keeps alive.</summary>
/// <remarks>Key and value are those of Go's proxies, so both can stand in one list.
/// <code>
/// PREFIX/127.0.0.1:23790 = {"Op":0,"Addr":"127.0.0.1:23790","Metadata":"{\"name\":\"HOST\"}"}
/// </code></remarks>
internal sealed class Registration(EtcdClient cluster, KeySpace? keys, GrpcProxyOptions options, Logger log) : IAsyncDisposable
{
    private static readonly TimeSpan s_pauseBeforeRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_readLimit = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private Task _registering = Task.CompletedTask;
    private volatile IReadOnlyList<Member> _lastKnown = [];

    private string Folder => options.ResolverPrefix + "/";

    public void Start() => _registering = RegisterAsync();

    /// <summary>The proxies that are alive; those last known while no member answers.</summary>
    public async Task<IReadOnlyList<Member>> ListAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_readLimit);
        try
        {
            RangeResponse found = await cluster.Kv.RangeAsync(RequestForAll(), limit.Token);
            _lastKnown = [.. found.Kvs.Select(ToMember).OfType<Member>()];
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            log.Warn("failed to resolve prefix", ("prefix", options.ResolverPrefix), LogField.Error(problem));
        }
        return _lastKnown;
    }

    /// <summary>Takes this proxy off the list.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _registering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RegisterAsync()
    {
        while (true)
        {
            try
            {
                await using Session session = await Session.StartAsync(cluster, options.ResolverTtl, _stopping.Token);
                var request = new PutRequest { Key = KeyOf(options.AdvertiseClientUrl), Value = ValueOf(options.AdvertiseClientUrl), Lease = session.LeaseId };
                await cluster.Kv.PutAsync(request, _stopping.Token);
                log.Info("registered session with lease", ("addr", options.AdvertiseClientUrl), ("lease-ttl", options.ResolverTtl));
                using var over = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, _stopping.Token);
                await Task.Delay(Timeout.InfiniteTimeSpan, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _stopping.Token.ThrowIfCancellationRequested();
                log.Warn("session expired; possible network partition or server restart");
            }
            catch (EtcdClientException problem)
            {
                log.Warn("failed to create a session", LogField.Error(problem));
            }
            await Task.Delay(s_pauseBeforeRetry, _stopping.Token);
        }
    }

    private ByteString KeyOf(string address) => Inner(ByteString.CopyFromUtf8(Folder + address));

    private ByteString Inner(ByteString key) => keys?.Inner(key) ?? key;

    private RangeRequest RequestForAll()
    {
        byte[] end = KeyOf("").ToByteArray();
        end[^1]++; // After the slash.
        return new RangeRequest { Key = KeyOf(""), RangeEnd = ByteString.CopyFrom(end) };
    }

    private static ByteString ValueOf(string address)
    {
        var json = new ArrayBufferWriter<byte>();
        GoJson.WriteAscii(json, "{\"Op\":0,\"Addr\":"u8);
        GoJson.WriteString(json, address);
        GoJson.WriteAscii(json, ",\"Metadata\":"u8);
        var name = new ArrayBufferWriter<byte>();
        GoJson.WriteAscii(name, "{\"name\":"u8);
        GoJson.WriteString(name, Environment.MachineName);
        GoJson.WriteAscii(name, "}"u8);
        GoJson.WriteString(json, System.Text.Encoding.UTF8.GetString(name.WrittenSpan));
        GoJson.WriteAscii(json, "}"u8);
        return ByteString.CopyFrom(json.WrittenSpan);
    }

    /// <returns>Null if no proxy wrote it.</returns>
    private static Member? ToMember(KeyValue pair)
    {
        try
        {
            using JsonDocument value = JsonDocument.Parse(pair.Value.Memory);
            using JsonDocument metadata = JsonDocument.Parse(value.RootElement.GetProperty("Metadata").GetString()!);
            return new Member { Name = metadata.RootElement.GetProperty("name").GetString()!, ClientURLs = { value.RootElement.GetProperty("Addr").GetString()! } };
        }
        catch (Exception problem) when (problem is JsonException or KeyNotFoundException or InvalidOperationException or ArgumentNullException)
        {
            return null;
        }
    }
}
