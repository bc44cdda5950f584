using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.TestKit.Cluster;

/// <summary>Connects members of one process: what one sends, another has received. Members can be cut off.</summary>
/// <remarks>Thread-safe. Messages are handed over on the sender's thread, snapshots on the pool.</remarks>
public sealed class MemoryNetwork
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, MemoryPeer> _peers = [];
    private readonly Dictionary<string, (ulong Id, IPeerAnswers Answers)> _answers = new(StringComparer.Ordinal);
    private readonly HashSet<ulong> _cutOff = [];
    private int _snapshots;

    /// <summary>Databases that arrived so far.</summary>
    public int SnapshotsDelivered => Volatile.Read(ref _snapshots);

    /// <summary>Asked about every message; true loses it.</summary>
    public Func<Message, bool> Loses { get; set; } = static _ => false;

    /// <summary>Awaited before a part of a snapshot is sent, with its bytes. It may throw <see cref="PeerCallException"/>.</summary>
    public Func<int, Task> BeforePart { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Changes a member's hash on its way to the member that asked; by the URL that was asked.</summary>
    public Func<string, PeerHash, PeerHash> Tampers { get; set; } = static (_, hash) => hash;

    /// <summary>Awaited before a member hashes its keys; by the URL that was asked.</summary>
    public Func<string, CancellationToken, Task> DelaysHash { get; set; } = static (_, _) => Task.CompletedTask;

    /// <summary>What a member says of its versions: by the URL that was asked.</summary>
    public Func<string, PeerVersions, PeerVersions> Disguises { get; set; } = static (_, versions) => versions;

    /// <summary>Whether questions to this URL fail, while raft's messages arrive.</summary>
    public Func<string, bool> BlocksQuestions { get; set; } = static _ => false;

    /// <summary>Runs after a forwarded renewal or promotion has succeeded, and may lose its response.</summary>
    public Func<CancellationToken, Task> BeforeResponse { get; set; } = static _ => Task.CompletedTask;

    /// <summary>The links of a member that is about to start.</summary>
    public PeerLinks NewLinks() => new(new MemoryPeer(this), new MemoryCalls(this));

    /// <summary>From now on the member's peer URLs answer.</summary>
    public void Listen(IEnumerable<string> peerUrls, ulong memberId, IPeerAnswers answers)
    {
        lock (_lock)
        {
            foreach (string url in peerUrls)
                _answers[url] = (memberId, answers);
        }
    }

    /// <summary>Nothing reaches the member any more, nor does it reach others.</summary>
    public void CutOff(ulong memberId)
    {
        lock (_lock)
            _cutOff.Add(memberId);
    }

    public void Reconnect(ulong memberId)
    {
        lock (_lock)
            _cutOff.Remove(memberId);
    }

    internal void Add(ulong memberId, MemoryPeer peer)
    {
        lock (_lock)
            _peers[memberId] = peer;
    }

    internal void Remove(ulong memberId, MemoryPeer peer)
    {
        lock (_lock)
        {
            if (_peers.GetValueOrDefault(memberId) != peer)
                return;
            _peers.Remove(memberId);
            foreach (string url in _answers.Where(pair => pair.Value.Id == memberId).Select(static pair => pair.Key).ToArray())
                _answers.Remove(url);
        }
    }

    internal MemoryPeer? Reach(ulong from, ulong to)
    {
        lock (_lock)
            return _cutOff.Contains(from) || _cutOff.Contains(to) ? null : _peers.GetValueOrDefault(to);
    }

    /// <summary>It is not cut off, but not there either.</summary>
    internal bool HasEnded(ulong memberId)
    {
        lock (_lock)
            return !_cutOff.Contains(memberId) && !_peers.ContainsKey(memberId);
    }

    internal IPeerAnswers Ask(string peerUrl)
    {
        lock (_lock)
        {
            return _answers.TryGetValue(peerUrl, out var found) && !_cutOff.Contains(found.Id) && !BlocksQuestions(peerUrl)
                ? found.Answers
                : throw new PeerCallException($"{peerUrl} does not answer");
        }
    }

    internal void CountSnapshot() => Interlocked.Increment(ref _snapshots);
}
