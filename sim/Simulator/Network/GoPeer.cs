using Etcd.Protocol.Raft;
using Etcd.Server;
using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.TestKit.Disks;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Simulation.Network;

/// <summary>Makes one life of a member act as Go's etcd does around a change of leader, and in its snapshots.</summary>
internal sealed class GoPeer(string name, Findings findings)
{
    private readonly HashSet<string> _readContexts = [];

    /// <summary>Etcd 3.8 has none, so its snapshots lack the v2 document.</summary>
    public bool HasV2Store { get; init; }

    public static MemberOptions Restrict(MemberOptions options) =>
        options with { WaitsForNextLeader = false, ElectsWhenLeaderExits = false, ServesAheadOfDisk = false, ChoosesLeader = false };

    public static PeerVersions Restrict(PeerVersions versions) => versions with
    {
        Features = [.. versions.Features!.Intersect([Feature.V2.Name, Feature.Encryption.Name])],
    };

    /// <summary>Without its term, a proposal is taken in any term, or passed on to the next leader.</summary>
    /// <remarks>Go's etcd also ignores the entries of a heartbeat response, which repeat a proposal.</remarks>
    public static Message WithoutTerm(Message message) => message.Type switch
    {
        MessageType.Prop => message with { LogTerm = 0, Index = 0 },
        MessageType.HeartbeatResp => message with { Entries = [] },
        _ => message,
    };

    /// <summary>After its life: leaves the newest snapshot file as this release would have written it.</summary>
    public void LeaveFiles(SimMember machine)
    {
        (CrashDisk disk, string log) = (machine.Disk, machine.Options.LogDirectory);
        if (HasV2Store || machine.Drive.HasFailed || machine.KeySources().Count > 0 || !WriteAheadLog.Exists(disk, log))
            return;
        using IDisposable quiet = machine.Drive.HoldFaults();
        var snapshots = new SnapshotDirectory(disk, machine.Options.SnapDirectory);
        if (snapshots.LoadNewest(WalReader.NewestSnapshots(disk, log, static (_, _) => { })).Snapshot is { } newest)
            snapshots.Save(newest with { Data = default });
    }

    /// <summary>Go's leader confirms reads by their context, so one that comes twice can make it serve stale data. Ours numbers its
    /// reads, and cannot show that: the second use itself is the finding.</summary>
    public void Asked(Message readIndex)
    {
        string context = Convert.ToHexString(readIndex.Entries[0].Data.Span);
        if (!_readContexts.Add(context))
            findings.Add("read context reused", $"{readIndex.From:x} sends {context} to {name} twice");
    }
}
