using Etcd.Encryption;
using Etcd.Foundation.Logging;
using Etcd.Server.Capabilities;
using Etcd.Server.Joining;
using Etcd.Server.Snapshots;
using Etcd.Store;

namespace Etcd.Server.Encrypting;

/// <summary>Connects encryption at rest to a running member.</summary>
internal static class EncryptionFeature
{
    /// <param name="status">The member's, which also covers its archive.</param>
    /// <returns>Null without <c>--encryption-key</c>.</returns>
    public static KeyRotation? Attach(MemberParts member, ClusterEntry entry, Func<EncryptionStatus> status)
    {
        (MemberOptions options, StoreRooms rooms) = (member.Options, member.Booted.Rooms);
        if (options.Keys.IsEmpty)
            return null;
        Logger log = member.Log.For("server/encryption");
        var database = new DatabaseRewrite(rooms.Backend, member.Upkeep.Defragmenter, member.Reserve, () => entry.IsCatchingUp, options);
        var snapshot = new FreshSnapshot(member.Booted.Log, member.Snapshots, member.Apply, member.Applied, member.Proposer, log);
        var peers = new PeerKeys(options.Keys, member.Peers);
        var rotation = new KeyRotation(
            member.Booted.Log, rooms.Backend, database, snapshot, peers, member.Files, options, member.End, member.Clock, log,
            member.Stopping);
        member.Upkeep.Timers.Frequently("encryption", rotation.Look);
        var poll = new PeerKeyPoll(member, peers, rotation);
        member.Upkeep.Timers.Every(ClusterCapabilities.Interval, "keys of other members", poll.AskAsync);
        EncryptionChecks.Declare(member.Health, rotation, peers, poll, status);
        member.OnStart.Add(lifetimes => lifetimes.Running.Own(rotation).Start());
        return rotation;
    }
}
