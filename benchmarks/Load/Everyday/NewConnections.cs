using Etcd.Protocol.Rpc;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Clients that come one after the other. Each connects, makes one serializable get, and disconnects.</summary>
internal sealed class NewConnections(string endpoint) : Workload
{
    private readonly RangeRequest _get = new() { Key = Text("everyday/one"), Serializable = true };

    protected override void RunUntil(long end)
    {
        while (Now < end)
        {
            (long began, int served) = (Now, Latencies.Count);
            using var connection = new BlockingConnection(endpoint, RangeMethod, (_, since) => Latencies.AddSince(since));
            connection.Start(_get, began);
            connection.Flush();
            while (Latencies.Count == served)
                connection.Receive();
        }
    }
}
