using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Cluster;

/// <summary>Sees what the member of one machine does, at the moment when it does it, and tells the checks and the faults.</summary>
/// <remarks>Costly checks, faults and preemptions all prefer rare events: their chance falls with each time that the event has
/// happened.</remarks>
internal sealed class Witness(World world, SimMember machine)
{
    private const int EventsPerDiskCheck = 8, PreemptedUses = 4;

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"witness {machine.Number}");
    private readonly DiskChecker _disk = new(world, machine);
    private readonly ExpiryChecker _expiries = new(world, machine);
    private (Server.Member? Member, ulong Index) _published;
    private ulong _lastApplied, _acknowledgedTerm;
    private StoreRooms? _lastRooms;
    private long _lastAppliedAt;
    private int _acknowledgements, _batches, _syncsUntilDiskCheck;

    public DiskChecker Disk => _disk;

    /// <returns>How often it has happened in this run.</returns>
    public int Notice(string what)
    {
        int times = world.Faults.Notice(machine, what);
        if (_chance.Below(EventsPerDiskCheck * times) == 0)
            _syncsUntilDiskCheck = _chance.Magnitude(1, 7);
        return times;
    }

    public void Started()
    {
        _acknowledgedTerm = 0;
        using (SimProcess.Enter(null))
        {
            _disk.CheckStart();
            _disk.CheckDamagedLog();
        }
    }

    public void ReachedFailPoint(string name)
    {
        if (name.StartsWith("auth", StringComparison.Ordinal))
        {
            world.Users?.ReachedFailPoint(machine, name);
            return;
        }
        int times = Notice(name);
        if (name is "walBeforeSync" or "beforeSyncDataPages" or "beforeSyncMetaPage" && --_syncsUntilDiskCheck == 0)
            CheckDisk();
        OfferPreemption(times);
    }

    public void OfferPreemption(int times)
    {
        if (!world.Plan.Preempts || world.LoadIsOver || machine.Running is null || _chance.Below(times + PreemptedUses) >= PreemptedUses)
            return;
        long operations = machine.Disk.Operations;
        Preemption.Pause(machine.Process!, TimeSpan.FromMicroseconds(_chance.Magnitude(20, 30_000)));
        if (machine.Disk.Operations != operations && _chance.Below(world.Faults.Notice(machine, "writes while preempted")) < PreemptedUses)
            CheckDisk();
    }

    /// <summary>A turn would have to wait for the one that it has preempted.</summary>
    public void Blocked()
    {
        world.Reached.Add("killed while preempted");
        machine.KillInTurn();
    }

    public void Logged(string message, ReadOnlySpan<LogField> fields)
    {
        // Raft's lines have ids and indexes in their text, which would make each one a new event.
        Notice(string.Join(' ', message.Split(' ').Where(static word => !word.AsSpan().ContainsAnyInRange('0', '9'))));
        // Calls may meet the snapshot's users before the turn that installs it has ended.
        if (message == "applying snapshot")
            world.Rights.Tokens.SkippedEntries(machine);
        if (message == "applied snapshot")
            world.Users?.TookSnapshot(machine);
        LogLineChecker.Check(world, machine, message, fields);
    }

    public void Sent(Message message)
    {
        if (message.Type is not (MessageType.Heartbeat or MessageType.HeartbeatResp))
            Notice(message.Reject ? $"{message.Type} that rejects" : message.Type.ToString());
        using SimProcess.Scope check = SimProcess.Enter(null);
        if (message.Type == MessageType.App && message.Term > world.LastLeader.Term)
            world.LastLeader = (message.Term, message.From);
        if (message.Type == MessageType.App)
            _expiries.Sent(message);
        if (message is { Type: MessageType.Vote or MessageType.VoteResp, Reject: false })
            _disk.CheckVote(message);
        if (message is not { Type: MessageType.AppResp, Reject: false })
            return;
        if (message.Term != _acknowledgedTerm)
            (_acknowledgedTerm, _acknowledgements) = (message.Term, 0);
        if (_chance.Below(++_acknowledgements) == 0)
            _disk.CheckAcknowledgement(message);
    }

    public void Delivered(Message message, TimeSpan sentAt) => world.Confirmations.Delivered(message.From, sentAt);

    public void Applied(StoreRooms rooms, in Entry entry, in ApplyResult result)
    {
        using SimProcess.Scope check = SimProcess.Enter(null);
        if (entry.Index != _lastApplied + 1 || entry.Type == EntryType.ConfChange)
            _batches = 0; // The state was loaded from files, or has other members.
        // A repair starts the member again within its process, and may reach the same index.
        if (entry.Index != _lastApplied + 1 || rooms != _lastRooms)
            world.Rights.Tokens.SkippedEntries(machine);
        _lastRooms = rooms;
        // A member can be preempted in the middle of an entry.
        long now = machine.Clock!.GetTimestamp(), began = world.Plan.Preempts ? _lastAppliedAt : now;
        if (world.Plan.ChangesUsers && result.Error is null && StateChecker.ReadLogged(entry)?.Authenticate is { } login)
            world.Rights.Tokens.Applied(machine, login.SimpleToken, began);
        (_lastApplied, _lastAppliedAt) = (entry.Index, now);
        if (entry.Type == EntryType.ConfChange)
            _disk.CheckMembershipChange(entry);
        if (!machine.HasWrongData)
            world.States.Applied(machine, rooms, entry, result);
    }

    /// <summary>A start has replayed the last entry that its database had.</summary>
    public void Recovered(StoreRooms rooms, in Entry entry)
    {
        if (!machine.HasWrongData)
            world.States.Recovered(rooms, entry);
    }

    public void TurnEnded()
    {
        _expiries.TurnEnded();
        if (machine is not { Running: { } member, HasWrongData: false } || _published == (member, member.AppliedIndex))
            return;
        _published = (member, member.AppliedIndex);
        if (member.AppliedIndex > _lastApplied)
            world.Rights.Tokens.SkippedEntries(machine);
        world.States.Published(member.AppliedIndex);
        if (member.AppliedIndex == _lastApplied && machine is { HasDamage: false, Drive.HasFailed: false } && _chance.Below(++_batches) < 2)
        {
            world.States.CompareKeys(machine.Name, member.Rooms, member.AppliedIndex);
            machine.Process!.Soon("voters", () => _ = VotersChecker.CheckAsync(machine, member, world.Findings));
            foreach (StoredMember other in member.Cluster.Current.Members.Where(other => other.Id != member.MemberId))
            {
                if (!machine.Port!.HasPeer(other.Id, other.PeerUrls))
                    world.Findings.Add("peer without a link", $"{machine.Name} has not told its network of {other.PeerUrls[0]}");
            }
        }
    }

    private void CheckDisk()
    {
        using (SimProcess.Enter(null))
            _disk.CheckPowerCut();
    }
}
