using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace ClusterFaults.History;

/// <summary>One client: writes its own keys, reads everybody's, deletes now and then, through one member.</summary>
internal sealed class KeyWorker(TestCluster cluster, int number, int workers, string prefix, ConcurrentBag<Recorded> operations)
{
    private const int Keys = 12, ReadsPerWrite = 2, WritesPerDelete = 10;

    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(3);

    private long _unanswered;

    public long Unanswered => Interlocked.Read(ref _unanswered);

    public async Task RunAsync(CancellationToken stopping)
    {
        MemberProcess member = cluster.Members[number % cluster.Members.Count];
        int sequence = 1;
        while (!stopping.IsCancellationRequested)
        {
            using EtcdClient client = cluster.ConnectAsUser(member, s_requestTimeout);
            try
            {
                for (; !stopping.IsCancellationRequested; sequence++)
                {
                    string key = $"{prefix}{number}/{sequence % Keys}";
                    if (sequence % WritesPerDelete == 0)
                        await DeleteAsync(client, key);
                    else
                        await WriteAsync(client, key, sequence.ToString(CultureInfo.InvariantCulture));
                    for (int i = 0; i < ReadsPerWrite; i++)
                        await ReadAsync(client, $"{prefix}{(number + i) % workers}/{sequence * 7 % Keys}");
                }
            }
            catch (Exception refused) when (refused is EtcdClientException or OperationCanceledException)
            {
                Interlocked.Increment(ref _unanswered);
                sequence++; // Whether that one was written is not known: its value must not come again.
                await Task.Delay(20);
            }
        }
    }

    private async Task WriteAsync(EtcdClient client, string key, string value)
    {
        long started = Stopwatch.GetTimestamp();
        PutResponse answer = await client.Kv.PutAsync(key, value, CancellationToken.None);
        operations.Add(new Recorded(started, Stopwatch.GetTimestamp(), IsWrite: true, key, value, answer.Header.Revision, 0));
    }

    private async Task DeleteAsync(EtcdClient client, string key)
    {
        long started = Stopwatch.GetTimestamp();
        DeleteRangeResponse answer = await client.Kv.DeleteAsync(key, CancellationToken.None);
        // Where nothing was deleted nothing changed: that is a read which found nothing.
        operations.Add(new Recorded(started, Stopwatch.GetTimestamp(), IsWrite: answer.Deleted > 0, key, null, answer.Header.Revision, 0));
    }

    private async Task ReadAsync(EtcdClient client, string key)
    {
        long started = Stopwatch.GetTimestamp();
        RangeResponse answer = await client.Kv.RangeAsync(key, CancellationToken.None);
        KeyValue? found = answer.Kvs.Count > 0 ? answer.Kvs[0] : null;
        operations.Add(new Recorded(
            started, Stopwatch.GetTimestamp(), IsWrite: false, key, found?.Value.ToStringUtf8(), answer.Header.Revision, found?.ModRevision ?? 0));
    }
}
