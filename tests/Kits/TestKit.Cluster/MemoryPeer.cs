using System.Collections.Concurrent;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;

namespace Etcd.TestKit.Cluster;

/// <summary>One member's side of a <see cref="MemoryNetwork"/>.</summary>
internal sealed class MemoryPeer(MemoryNetwork network) : IPeerNetwork
{
    private readonly ConcurrentDictionary<ulong, IReadOnlyList<string>> _known = new();
    private IPeerMember? _member;

    private IPeerMember Member => _member ?? throw new InvalidOperationException("the network was not started");

    public void Start(IPeerMember member)
    {
        _member = member;
        network.Add(member.MemberId, this);
    }

    public void Send(Message message)
    {
        if (!_known.ContainsKey(message.To) || network.Loses(message))
            return;
        if (network.Reach(Member.MemberId, message.To) is not { } target)
        {
            Member.ReportUnreachable(message.To);
            if (network.HasEnded(message.To))
                Member.ReportEnded(message.To);
            return;
        }
        target.AddRemote(Member.MemberId, Member.PeerUrls); // Over HTTP, a header of each request has them.
        if (target.Member.Receive(message) == MessageRefusal.SenderRemoved && message.From == Member.MemberId)
            Member.RemovedFromCluster($"member {message.To:x}");
    }

    public void SendSnapshot(OutgoingSnapshot snapshot) => _ = Task.Run(() => SendSnapshotAsync(snapshot));

    public void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls) => _known[memberId] = peerUrls;

    public void AddRemote(ulong memberId, IReadOnlyList<string> peerUrls) => _known.TryAdd(memberId, peerUrls);

    public void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls) => _known[memberId] = peerUrls;

    public void RemovePeer(ulong memberId) => _known.TryRemove(memberId, out _);

    public TimeSpan? ConnectedFor(ulong memberId) =>
        _known.ContainsKey(memberId) && network.Reach(Member.MemberId, memberId) is not null ? TimeSpan.FromHours(1) : null;

    public IReadOnlyList<string> UrlsOf(ulong memberId) => _known.GetValueOrDefault(memberId, []);

    public Task StopAsync()
    {
        if (_member is { } member)
            network.Remove(member.MemberId, this);
        return Task.CompletedTask;
    }

    private async Task SendSnapshotAsync(OutgoingSnapshot snapshot)
    {
        ulong to = snapshot.Message.To;
        bool arrived = false;
        try
        {
            if (network.Reach(Member.MemberId, to) is { } target)
            {
                if (!await snapshot.TrySendPartsAsync((part, token) => PostAsync(to, part, token), CancellationToken.None))
                    await SendWholeAsync(snapshot, target.Member);
                Snapshot whole = snapshot.Message.Snapshot! with { Data = snapshot.Document.ToArray() };
                arrived = target.Member.Receive(snapshot.Message with { Snapshot = whole }) is null;
                network.CountSnapshot();
            }
        }
        catch (IOException)
        {
            // The receiver is stopping.
        }
        finally
        {
            snapshot.Release();
            Member.ReportSnapshot(to, arrived);
        }
    }

    private static async Task SendWholeAsync(OutgoingSnapshot snapshot, IPeerMember target)
    {
        using var database = new MemoryStream();
        await snapshot.WriteDatabaseAsync(database, CancellationToken.None);
        database.Position = 0;
        Task saving;
        using (ThreadRules.Enter(ThreadRole.Socket)) // As when a socket thread has read the last bytes.
            saving = target.SaveSnapshotDatabaseAsync(snapshot.Message.Snapshot!.Metadata.Index, database, CancellationToken.None);
        await saving;
    }

    private async Task<bool> PostAsync(ulong to, ReadOnlyMemory<byte> part, CancellationToken cancellationToken)
    {
        await network.BeforePart(part.Length);
        MemoryPeer target = network.Reach(Member.MemberId, to) ?? throw new PeerCallException("connection refused");
        Task<SnapshotPart?> saving;
        using (ThreadRules.Enter(ThreadRole.Socket))
            saving = target.Member.SaveSnapshotPartAsync(part, cancellationToken);
        return await saving is not null;
    }
}
