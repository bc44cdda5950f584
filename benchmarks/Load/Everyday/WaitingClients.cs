using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Clients with a connection each, which send their next request when the last one has its response.</summary>
internal sealed class WaitingClients : Workload
{
    private static readonly ByteString s_key = Text("everyday/one");

    private readonly List<Action> _senders = [];
    private long _end;
    private int _inFlight;

    private WaitingClients()
    {
    }

    public static WaitingClients Putting(string endpoint)
    {
        var clients = new WaitingClients();
        clients.AddClient(endpoint, PutMethod, new PutRequest { Key = s_key, Value = Value(ValueBytes) }, null);
        return clients;
    }

    public static WaitingClients Getting(string endpoint)
    {
        using (WaitingClients writer = Putting(endpoint))
            writer.Run(TimeSpan.Zero); // One put, so that there is a value to read.
        var clients = new WaitingClients();
        clients.AddClient(endpoint, RangeMethod, new RangeRequest { Key = s_key }, null);
        return clients;
    }

    /// <summary>Each updates a key of its own, the way Kubernetes does.</summary>
    public static WaitingClients Updating(string[] endpoints, int count)
    {
        var clients = new WaitingClients();
        for (int i = 0; i < count; i++)
        {
            ByteString key = Text($"everyday/txn/{i:D3}");
            var unchanged = new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = 0 };
            var update = new TxnRequest
            {
                Compare = { unchanged },
                Success = { Operation.Put(key, Value(LargeValueBytes)) },
                Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } } },
            };
            clients.AddClient(endpoints[i % endpoints.Length], "/etcdserverpb.KV/Txn", update, message =>
            {
                TxnResponse response = TxnResponse.Parser.ParseFrom(message);
                unchanged.ModRevision = response.Succeeded ? response.Header.Revision : throw new IOException("a comparison failed");
            });
        }
        return clients;
    }

    protected override void RunUntil(long end)
    {
        (_end, _inFlight) = (end, _senders.Count);
        _senders.ForEach(static send => send());
        ReceiveWhile(() => _inFlight > 0, end);
    }

    private void AddClient(string endpoint, string method, IMessage request, Action<ReadOnlySpan<byte>>? takeResponse)
    {
        BlockingConnection? connection = null;
        connection = Add(new(endpoint, method, (message, sent) =>
        {
            Latencies.AddSince(sent);
            takeResponse?.Invoke(message);
            if (Now < _end)
                connection!.Start(request, Now);
            else
                _inFlight--;
        }));
        _senders.Add(() =>
        {
            connection.Start(request, Now);
            connection.Flush();
        });
    }
}
