using Etcd.Protocol.Raft;
using Etcd.Store.V2;

namespace Etcd.Server.Peers;

/// <summary>How a member reaches the others: Etcd.Peer over HTTP in production, a virtual network in the simulator.</summary>
/// <remarks>Bounded: a message that finds its queue full is dropped and reported (<see cref="IPeerMember.ReportUnreachable"/>), so a slow
/// or dead member costs the others nothing. Except for <see cref="StopAsync"/> no method blocks or throws; all are callable from any
/// thread, and those that change the set of peers come in order from one thread.</remarks>
public interface IPeerNetwork
{
    /// <summary>Connects the two sides, before the first message. What arrives from then on is given to <paramref name="member"/>.</summary>
    void Start(IPeerMember member);

    /// <summary>Sends one raft message to the member it names; unknown and removed members are ignored. Never a Snap message.</summary>
    void Send(Message message);

    /// <summary>Sends a snapshot with its database; ends with exactly one <see cref="IPeerMember.ReportSnapshot"/>.</summary>
    void SendSnapshot(OutgoingSnapshot snapshot);

    /// <summary>A member joined (or was known at boot): connect to it. Replaces a remote of the same id.</summary>
    void AddPeer(ulong memberId, IReadOnlyList<string> peerUrls);

    void UpdatePeer(ulong memberId, IReadOnlyList<string> peerUrls);

    void RemovePeer(ulong memberId);

    /// <summary>For how long the peer has answered without a failure; null if it does not, or is unknown.</summary>
    TimeSpan? ConnectedFor(ulong memberId);

    /// <summary>Where a peer or a remote is reached; empty if it is unknown.</summary>
    IReadOnlyList<string> UrlsOf(ulong memberId);

    /// <summary>Closes connections and waits for what runs.</summary>
    Task StopAsync();
}

/// <summary>A snapshot on its way to a member: the raft message, then the database.</summary>
/// <param name="Message">MsgSnap with the metadata of this very database, and without data.</param>
/// <param name="Document">The v2 store of the same moment: the data of the message, kept apart so that it is never whole in memory.</param>
/// <param name="DatabaseBytes">Length of what <paramref name="WriteDatabaseAsync"/> will write.</param>
/// <param name="WriteDatabaseAsync">Copies a consistent database; called once, or not at all if the peer cannot be reached.</param>
/// <param name="Release">Called once when the copy is no longer needed.</param>
public sealed record OutgoingSnapshot(
    Message Message, V2Capture Document, long DatabaseBytes, Func<Stream, CancellationToken, Task> WriteDatabaseAsync, Action Release)
{
    /// <summary>Called first. If it returns true, the database has arrived in parts and only the message is left to send. False: the
    /// receiver takes no parts, and nothing was sent. It throws <see cref="IOException"/> if the transfer has failed for good.</summary>
    public Func<PartPost, CancellationToken, Task<bool>> TrySendPartsAsync { get; init; } = static (_, _) => Task.FromResult(false);
}

/// <summary>Carries one part to <see cref="IPeerMember.SaveSnapshotPartAsync"/>.</summary>
/// <param name="part">Its memory is reused once the task has ended.</param>
/// <returns>False if the receiver does not have the parts before it.</returns>
/// <exception cref="PeerCallException">It may not have arrived, and can be sent again.</exception>
public delegate Task<bool> PartPost(ReadOnlyMemory<byte> part, CancellationToken cancellationToken);
