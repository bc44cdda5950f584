using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Tests.Loop;

/// <summary>A network that keeps what it was to send.</summary>
internal sealed class SentMessages : IPeerNetwork
{
    private readonly List<Message> _messages = [];

    public IReadOnlyList<Message> All => _messages;

    public void Start(IPeerMember member)
    {
    }

    public void Send(Message message) => _messages.Add(message);

    public void SendSnapshot(OutgoingSnapshot snapshot) => snapshot.Release();

    public void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
    }

    public void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls)
    {
    }

    public void RemovePeer(ulong memberId)
    {
    }

    /// <summary>The others that answer; they have done so for <see cref="Uptime"/>.</summary>
    public HashSet<ulong> Connected { get; } = [];

    public TimeSpan Uptime { get; set; } = TimeSpan.FromMinutes(1);

    public TimeSpan? ConnectedFor(ulong memberId) => Connected.Contains(memberId) ? Uptime : null;

    public IReadOnlyList<string> UrlsOf(ulong memberId) => [];

    public Task StopAsync() => Task.CompletedTask;
}
