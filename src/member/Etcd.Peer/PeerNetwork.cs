using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Peer.Connections;
using Etcd.Peer.Dialling;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer;

/// <summary>The other members, reached over etcd's peer protocol. <see cref="PeerListener"/> is its other half.</summary>
public sealed class PeerNetwork : IPeerNetwork
{
    /// <summary>Limit on remotes: every request from an unknown sender that knows the cluster id creates one.</summary>
    private const int MaxRemotes = 32;

    private readonly PeerOptions _options;
    private readonly PeerMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly PeerDialer _dialer;
    private readonly Lock _lock = new();
    // Replaced whole under the lock, read without it: every message looks here.
    private volatile Links _links = Links.None;
    private readonly List<Task> _stops = [];
    private NetworkContext? _context;
    private bool _isStopped;

    /// <param name="metrics">Gets etcd's <c>etcd_network_…</c> families.</param>
    /// <param name="calls">Shares its connections, which the probes then keep open for it. It must outlive the network.</param>
    public PeerNetwork(PeerOptions options, MetricRegistry metrics, TimeProvider clock, Logger log, PeerCalls? calls = null)
    {
        (_options, _clock, _log) = (options, clock, log.For("rafthttp"));
        _metrics = new PeerMetrics(metrics);
        _dialer = new PeerDialer(options, carriesRaft: true, calls?.Dialer);
    }

    internal TimeProvider Clock => _clock;

    /// <summary>The member is about to close its database.</summary>
    internal bool IsStopped => Volatile.Read(ref _isStopped);

    /// <summary>Null before <see cref="Start"/>.</summary>
    internal NetworkContext? Context => Volatile.Read(ref _context);

    public void Start(IPeerMember member)
    {
        var context = new NetworkContext(member, _options, _metrics, _dialer, _clock, _log);
        Volatile.Write(ref _context, context);
        // Compat: etcd counts the member itself, so the sum is the size of the cluster.
        _metrics.KnownPeers.With(context.LocalId, context.LocalId).Set(1);
    }

    public void Send(Message message)
    {
        if (!message.Type.MayTravel() || message.Type == MessageType.Snap)
            return;
        Links links = _links;
        if (links.Peers.TryGetValue(message.To, out PeerLink? peer))
            peer.Send(message);
        else if (links.Remotes.TryGetValue(message.To, out RemoteLink? remote))
            remote.Send(message);
    }

    public void SendSnapshot(OutgoingSnapshot snapshot)
    {
        if (_links.Peers.TryGetValue(snapshot.Message.To, out PeerLink? peer))
            peer.SendSnapshot(snapshot);
        else
            SnapshotPost.Refuse(snapshot, Started());
    }

    public void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
        NetworkContext context = Started();
        lock (_lock)
        {
            if (_isStopped || memberId == context.Member.MemberId || _links.Peers.ContainsKey(memberId))
                return;
            Drop(memberId);
            _links = _links.With(memberId, new PeerLink(memberId, peerUrls, context));
            _metrics.KnownPeers.With(context.LocalId, NetworkContext.Hex(memberId)).Set(1);
        }
        _log.Info("added remote peer", ("local-member-id", context.LocalId), ("remote-peer-id", NetworkContext.Hex(memberId)), ("remote-peer-urls", peerUrls));
    }

    /// <summary>A member that the log has not confirmed yet: requests can be posted to it, streams are not opened.</summary>
    public void AddRemote(ulong memberId, IReadOnlyList<string> peerUrls)
    {
        NetworkContext context = Started();
        lock (_lock)
        {
            if (_isStopped || memberId == 0 || memberId == context.Member.MemberId || _links.Knows(memberId) || _links.Remotes.Count >= MaxRemotes)
                return;
            _links = _links.With(memberId, new RemoteLink(memberId, peerUrls, context));
        }
        _log.Info("added new remote peer", ("local-member-id", context.LocalId), ("remote-peer-id", NetworkContext.Hex(memberId)), ("remote-peer-urls", peerUrls));
    }

    public void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
        if (!_links.Peers.TryGetValue(memberId, out PeerLink? peer))
            return;
        peer.Update(peerUrls);
        _log.Info("updated remote peer", ("local-member-id", Started().LocalId), ("updated-remote-peer-id", NetworkContext.Hex(memberId)), ("updated-remote-peer-urls", peerUrls));
    }

    public void RemovePeer(ulong memberId)
    {
        bool wasKnown;
        lock (_lock)
            wasKnown = Drop(memberId);
        if (wasKnown)
            _log.Info("removed remote peer", ("local-member-id", Started().LocalId), ("removed-remote-peer-id", NetworkContext.Hex(memberId)));
    }

    public TimeSpan? ConnectedFor(ulong memberId)
    {
        Links links = _links;
        if (links.Peers.TryGetValue(memberId, out PeerLink? peer))
            return peer.ActiveFor;
        return links.Remotes.TryGetValue(memberId, out RemoteLink? remote) ? remote.ActiveFor : null;
    }

    /// <summary>Whether this member and that one have each dialled the other successfully. Raft also runs if only one has.</summary>
    public bool IsConnectedBothWays(ulong memberId) => Find(memberId)?.IsConnectedBothWays == true;

    public IReadOnlyList<string> UrlsOf(ulong memberId)
    {
        Links links = _links;
        return links.Peers.GetValueOrDefault(memberId)?.Urls ?? links.Remotes.GetValueOrDefault(memberId)?.Urls ?? [];
    }

    public async Task StopAsync()
    {
        Task[] stops;
        lock (_lock)
        {
            _isStopped = true;
            foreach (ulong memberId in _links.Peers.Keys.Concat(_links.Remotes.Keys))
                Drop(memberId);
            stops = [.. _stops];
        }
        await Task.WhenAll(stops);
        _dialer.Dispose();
    }

    /// <summary>Null if it is not a peer (yet).</summary>
    internal PeerLink? Find(ulong memberId) => _links.Peers.GetValueOrDefault(memberId);

    /// <summary>A member sent a request.</summary>
    internal void Heard(ulong memberId)
    {
        Links links = _links;
        if (links.Peers.TryGetValue(memberId, out PeerLink? peer))
            peer.Heard();
        else if (links.Remotes.TryGetValue(memberId, out RemoteLink? remote))
            remote.Heard();
    }

    internal bool Knows(ulong memberId) => _links.Knows(memberId);

    /// <summary>Ends all that goes to a member; the ends are awaited when the network stops. Under the lock.</summary>
    private bool Drop(ulong memberId)
    {
        _stops.RemoveAll(static stop => stop.IsCompleted);
        Task? stop = null;
        if (_links.Peers.TryGetValue(memberId, out PeerLink? peer))
        {
            _metrics.KnownPeers.With(Started().LocalId, NetworkContext.Hex(memberId)).Set(0);
            stop = peer.StopAsync();
        }
        else if (_links.Remotes.TryGetValue(memberId, out RemoteLink? remote))
            stop = remote.StopAsync();
        if (stop is null)
            return false;
        _stops.Add(stop);
        _links = _links.Without(memberId);
        return true;
    }

    private NetworkContext Started() => Context ?? throw new InvalidOperationException("the network was not started");

    /// <summary>The members that can be reached. Immutable.</summary>
    private sealed record Links(IReadOnlyDictionary<ulong, PeerLink> Peers, IReadOnlyDictionary<ulong, RemoteLink> Remotes)
    {
        public static Links None { get; } = new(new Dictionary<ulong, PeerLink>(), new Dictionary<ulong, RemoteLink>());

        public bool Knows(ulong id) => Peers.ContainsKey(id) || Remotes.ContainsKey(id);

        public Links With(ulong id, PeerLink peer) => this with { Peers = new Dictionary<ulong, PeerLink>(Peers) { [id] = peer } };

        public Links With(ulong id, RemoteLink remote) => this with { Remotes = new Dictionary<ulong, RemoteLink>(Remotes) { [id] = remote } };

        public Links Without(ulong id) => new(
            Peers.Where(link => link.Key != id).ToDictionary(static link => link.Key, static link => link.Value),
            Remotes.Where(link => link.Key != id).ToDictionary(static link => link.Key, static link => link.Value));
    }
}
