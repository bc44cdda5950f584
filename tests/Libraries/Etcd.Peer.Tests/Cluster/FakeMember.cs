using System.Collections.Concurrent;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>A member that remembers what the network gave it.</summary>
internal sealed class FakeMember(ulong id, ulong clusterId) : IPeerMember
{
    public ulong MemberId => id;

    public ulong ClusterId { get; set; } = clusterId;

    public IReadOnlyList<string> PeerUrls { get; set; } = [];

    public HashSet<ulong> Removed { get; } = [];

    public ConcurrentQueue<Message> Received { get; } = [];

    public ConcurrentQueue<ulong> Unreachable { get; } = [];

    public ConcurrentQueue<ulong> Ended { get; } = [];

    public ConcurrentQueue<(ulong To, bool Succeeded)> SnapshotReports { get; } = [];

    public ConcurrentQueue<string> ToldRemoved { get; } = [];

    public ConcurrentDictionary<ulong, byte[]> Databases { get; } = [];

    public MessageRefusal? Refusal { get; set; }

    /// <summary>Called with each message before it is remembered.</summary>
    public Action<Message>? OnMessage { get; set; }

    /// <summary>Saves a part of a database.</summary>
    public Func<byte[], SnapshotPart?> OnPart { get; set; } = static _ => null;

    /// <summary>How long it takes to save a part.</summary>
    public TimeSpan PartTime { get; set; }

    /// <summary>Fails a save, if set.</summary>
    public IOException? DiskError { get; set; }

    /// <summary>Holds a save back until it completes, if set.</summary>
    public Task DiskGate { get; set; } = Task.CompletedTask;

    public long MaxQueueBytes => 256 << 20;

    public bool IsRemoved(ulong memberId) => Removed.Contains(memberId);

    public MessageRefusal? Receive(Message message)
    {
        OnMessage?.Invoke(message);
        if (Refusal is null)
            Received.Enqueue(message);
        return Refusal;
    }

    public async Task<long> SaveSnapshotDatabaseAsync(ulong index, Stream database, CancellationToken cancellationToken)
    {
        await DiskGate.WaitAsync(cancellationToken);
        using var copy = new MemoryStream();
        await database.CopyToAsync(copy, cancellationToken);
        // As a sync fails. A sender that is still writing may see the connection close before it sees the response.
        if (DiskError is { } error)
            throw error;
        Databases[index] = copy.ToArray();
        return copy.Length;
    }

    public async Task<SnapshotPart?> SaveSnapshotPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellationToken)
    {
        await Task.Delay(PartTime, cancellationToken);
        return OnPart(part.ToArray());
    }

    public bool HasSnapshotDatabase(ulong index) => Databases.ContainsKey(index);

    public void ReportUnreachable(ulong memberId) => Unreachable.Enqueue(memberId);

    public void ReportEnded(ulong memberId) => Ended.Enqueue(memberId);

    public void ReportSnapshot(ulong memberId, bool succeeded) => SnapshotReports.Enqueue((memberId, succeeded));

    public void RemovedFromCluster(string saidBy) => ToldRemoved.Enqueue(saidBy);
}
