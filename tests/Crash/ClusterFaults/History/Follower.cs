using System.Collections.Concurrent;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace ClusterFaults.History;

/// <summary>Watches every key through one member from a revision on, and goes on where it was when the member comes back.</summary>
internal sealed class Follower(TestCluster cluster, MemberProcess member, long revision, ConcurrentQueue<string> faults)
{
    private const int KeptCharacters = 32;

    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<long, Change> _seen = new();
    private long _seenUpTo = revision;

    public string Name => member.Name;

    public long SeenUpTo => Volatile.Read(ref _seenUpTo);

    public IReadOnlyDictionary<long, Change> Seen => _seen;

    public async Task RunAsync(CancellationToken abandoned)
    {
        while (!abandoned.IsCancellationRequested)
        {
            using EtcdClient client = cluster.Connect(member, s_requestTimeout);
            try
            {
                await using Watcher watcher = client.Watch.Open(KeyRange.All, new WatchOptions { StartRevision = SeenUpTo + 1 });
                while (true)
                {
                    using var patience = CancellationTokenSource.CreateLinkedTokenSource(abandoned);
                    patience.CancelAfter(s_silence);
                    Remember(await watcher.NextAsync(patience.Token));
                }
            }
            catch (WatchCanceledException compacted)
            {
                faults.Enqueue($"the watcher of {Name} at {SeenUpTo} was cancelled: {compacted.Message}");
                return;
            }
            catch (Exception gone) when (gone is EtcdClientException or OperationCanceledException)
            {
                await Task.Delay(50);
            }
        }
    }

    private void Remember(WatchResponse response)
    {
        foreach (Event change in response.Events)
        {
            long changed = change.Kv.ModRevision;
            if (changed <= SeenUpTo)
                faults.Enqueue($"the watcher of {Name} saw revision {changed} after {SeenUpTo}");
            string? value = change.Type == Event.Types.EventType.Put ? Begin(change.Kv.Value.ToStringUtf8()) : null;
            _seen[changed] = new Change(changed, change.Kv.Key.ToStringUtf8(), value);
            Volatile.Write(ref _seenUpTo, changed);
        }
    }

    /// <summary>What fills a disk is long and need not be kept.</summary>
    public static string Begin(string value) => value.Length <= KeptCharacters ? value : value[..KeptCharacters];
}
