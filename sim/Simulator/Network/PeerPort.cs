using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Network;

/// <summary>What one life of a member has instead of the peer room: sends its messages through the <see cref="VirtualNetwork"/>.</summary>
/// <remarks>Messages travel as bytes, so members share no object.</remarks>
internal sealed class PeerPort(VirtualNetwork network, SimMember self, SimProcess process) : IPeerNetwork
{
    private static readonly TimeSpan s_noticesLoss = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ulong, IReadOnlyList<string>> _peers = [];
    private readonly HashSet<ulong> _added = [];

    /// <summary>The member's side; null until it runs.</summary>
    public IPeerMember? Front { get; private set; }

    /// <summary>Appends to this member get lost until then.</summary>
    public TimeSpan LosesAppendsUntil { get; set; }

    public bool IsAt(string url) => network.At(url) == self;

    public void Start(IPeerMember member) => Front = member;

    public void Send(Message message)
    {
        if (process.IsDead)
            return;
        process.Witness?.Sent(message);
        self.Promises.Sent(message);
        if (Find(message.To) is not { } target)
            return;
        if (message.Type == MessageType.ReadIndex && message.From == self.MemberId)
            target.AsGo?.Asked(message);
        byte[] bytes = MessageCodec.Encode((self.AsGo ?? target.AsGo) is null ? message : GoPeer.WithoutTerm(message), WireDialect.V37);
        network.Scheduler.Trace.Add(bytes);
        bool isDropped = message.Type == MessageType.App && target.Port?.LosesAppendsUntil > network.Scheduler.Now;
        if (!TryFindLife(target, out SimProcess? life) || network.Loses() || isDropped)
        {
            process.After(s_noticesLoss, "unreachable", () => Front?.ReportUnreachable(message.To));
            // A machine that can be reached refuses the connection if no member runs.
            if (life is null && network.Reaches(self, target) && network.Reaches(target, self))
                process.After(network.Delay(self, target) + network.Delay(target, self), "ended", () => Front?.ReportEnded(message.To));
            return;
        }
        // A forwarded proposal has no number by which raft would know it again; the peer room sends it over one connection, once.
        bool isDoubled = message.Type != MessageType.Prop && network.Duplicates();
        for (int copies = isDoubled ? 2 : 1; copies > 0; copies--)
        {
            TimeSpan held = network.HeldFor(self, target), sentAt = network.Scheduler.Now;
            life.Receive(network.Delay(self, target) + held, message.Type.ToString(), () =>
            {
                self.Witness?.Delivered(message, sentAt);
                Deliver(target, bytes);
            });
            // The sender may give up a stuck connection whose messages still arrive.
            if (held > s_noticesLoss && self.Chance.Chance(2000))
                process.After(s_noticesLoss, "unreachable", () => Front?.ReportUnreachable(message.To));
        }
    }

    /// <summary>The peer room keeps asking each peer for its stream, and so learns of a removal. A learner without a leader sends nothing
    /// else.</summary>
    public void AskForStreams()
    {
        foreach (SimMember target in _peers.Keys.Select(Find).OfType<SimMember>())
        {
            if (Front is { } own && target.Port?.Front?.IsRemoved(own.MemberId) == true && TryFindLife(target, out _))
                process.After(network.Delay(target, self), "told of removal", () => own.RemovedFromCluster(target.Name));
        }
    }

    public void SendSnapshot(OutgoingSnapshot snapshot) => _ = SendSnapshotAsync(snapshot);

    public void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
        _added.Add(memberId);
        UpdatePeer(memberId, peerUrls);
    }

    /// <summary>A member that was only heard from is not a peer.</summary>
    public bool HasPeer(ulong memberId, IReadOnlyList<string> peerUrls) =>
        _added.Contains(memberId) && UrlsOf(memberId).SequenceEqual(peerUrls);

    public void AddRemote(ulong memberId, IReadOnlyList<string> peerUrls) => _peers.TryAdd(memberId, peerUrls);

    public void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls) => _peers[memberId] = peerUrls;

    public void RemovePeer(ulong memberId) => _peers.Remove(memberId);

    public TimeSpan? ConnectedFor(ulong memberId) =>
        Find(memberId) is { } target ? network.ConnectedFor(self, target) : null;

    public IReadOnlyList<string> UrlsOf(ulong memberId) => _peers.GetValueOrDefault(memberId, []);

    public Task StopAsync() => Task.CompletedTask;

    /// <summary>The machine of a peer; a member may be added before its machine exists.</summary>
    private SimMember? Find(ulong memberId) =>
        _peers.TryGetValue(memberId, out IReadOnlyList<string>? urls) ? urls.Select(network.At).FirstOrDefault(static machine => machine is not null) : null;

    private bool TryFindLife(SimMember target, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out SimProcess? life)
    {
        life = target.Process;
        return life is not null && network.Reaches(self, target);
    }

    /// <summary>In the receiver's process.</summary>
    private void Deliver(SimMember target, byte[] bytes)
    {
        if (target.Port is not { Front: { } front } port || !network.Reaches(self, target))
            return;
        // A member of another cluster is rejected, but only after the check for removed members.
        if (Front is { } own && own.ClusterId != front.ClusterId && !front.IsRemoved(own.MemberId))
            return;
        // The peer room learns the sender from a header. A member that has applied nothing does not know the others yet.
        if (Front is { } sender && !front.IsRemoved(sender.MemberId))
            port.AddRemote(sender.MemberId, sender.PeerUrls);
        // A forwarded message names its first sender, so its rejection says nothing about this member.
        if (front.Receive(MessageCodec.Read(bytes)) == MessageRefusal.SenderRemoved && front.IsRemoved(Front?.MemberId ?? 0))
            process.After(network.Delay(target, self), "told of removal", () => Front?.RemovedFromCluster(target.Name));
    }

    private async Task SendSnapshotAsync(OutgoingSnapshot snapshot)
    {
        byte[] document = self.AsGo is { HasV2Store: false } ? [] : snapshot.Document.ToArray();
        Message message = snapshot.Message with { Snapshot = snapshot.Message.Snapshot! with { Data = document } };
        bool succeeded = false;
        try
        {
            bool isInParts = await snapshot.TrySendPartsAsync((part, _) => PostAsync(message.To, part.ToArray()), CancellationToken.None);
            var database = new MemoryStream();
            if (!isInParts)
                await snapshot.WriteDatabaseAsync(database, CancellationToken.None);
            byte[] encoded = MessageCodec.Encode(message, WireDialect.V37);
            network.Scheduler.Trace.Add(encoded);
            succeeded = await CarryAsync(message.To, async front =>
            {
                Message received = MessageCodec.Read(encoded);
                ulong index = received.Snapshot!.Metadata.Index;
                if (!isInParts)
                    await front.SaveSnapshotDatabaseAsync(index, new MemoryStream(database.ToArray()), CancellationToken.None);
                return front.HasSnapshotDatabase(index) && front.Receive(received) is null;
            }) == true;
        }
        catch (IOException)
        {
            // Reported as a failure.
        }
        finally
        {
            snapshot.Release();
            Front?.ReportSnapshot(message.To, succeeded);
        }
    }

    private async Task<bool> PostAsync(ulong to, byte[] part) =>
        await CarryAsync(to, async front => await front.SaveSnapshotPartAsync(part, CancellationToken.None) is not null)
        ?? throw new PeerCallException("the part or its response was lost");

    /// <summary>One request of a snapshot.</summary>
    /// <returns>Null if it or its response is lost, or the receiver's disk fails.</returns>
    private Task<bool?> CarryAsync(ulong to, Func<IPeerMember, Task<bool>> takeAsync)
    {
        if (Find(to) is not { } target || !TryFindLife(target, out SimProcess? life) || network.BreaksUpload())
            return Task.FromResult<bool?>(null);
        var done = new TaskCompletionSource<bool?>();
        TimeSpan delay = network.Delay(self, target) * 3;
        life.After(delay, "snapshot", () => _ = TakeAsync());
        process.After(delay + TimeSpan.FromSeconds(3), "snapshot lost", () => done.TrySetResult(null));
        return done.Task;

        async Task TakeAsync()
        {
            if (target.Port?.Front is not { } front || !network.Reaches(self, target))
                return;
            bool? isTaken;
            try
            {
                isTaken = await takeAsync(front);
            }
            catch (IOException)
            {
                isTaken = null;
            }
            bool? response = network.BreaksUpload() ? null : isTaken;
            process.After(network.Delay(target, self), "snapshot taken", () => done.TrySetResult(response));
        }
    }
}
