using System.Security.Cryptography;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Tokens;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Disks;
using Etcd.Simulation.Faults;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;
using Etcd.TestKit.Disks;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Simulation.Checkers;

/// <summary>Reads a copy of a machine's disk as a power cut would leave it. So a missing sync is found when the member makes its promise,
/// without waiting for a crash at the right moment.</summary>
internal sealed class DiskChecker(World world, SimMember machine)
{
    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"power cuts of {machine.Number}");
    private readonly SimRandom _damage = SimRandom.For(world.Plan.Seed, $"damaged copies of {machine.Number}");
    private (ulong MemberId, SavedLog Log)? _beforeDamage;

    public void CheckVote(Message vote)
    {
        ulong candidate = vote.Type == MessageType.Vote ? vote.From : vote.To;
        if (ReadSynced() is { State: var state } && (state.Term < vote.Term || (state.Term == vote.Term && state.Vote != candidate)))
            Fail("vote", $"votes for {candidate:x} in term {vote.Term}, and has saved {state}");
    }

    public void CheckAcknowledgement(Message response)
    {
        // The leader of a later term may have shortened the log since.
        if (ReadSynced() is { } log && log.State.Term <= response.Term && log.LastIndex < response.Index)
            Fail("acknowledgement", $"acknowledges entry {response.Index}, and has saved {log.LastIndex}");
    }

    /// <summary>A member that forgot a change after acting on it would count the wrong quorum.</summary>
    public void CheckMembershipChange(in Entry change)
    {
        if (!MayHave(change))
            Fail("membership change", $"applies entry {change.Index}, which it has not saved");
    }

    /// <returns>Also true if an injected fault keeps the log from being read.</returns>
    public bool MayHave(in Entry entry) => !IsRepeatingFirstStart() && (ReadSynced()?.Has(entry.Index, entry.Term) ?? true);

    /// <summary>A killed process leaves writes that only the page cache has. A start builds on them, so it must sync them.</summary>
    public void CheckStart() => Read(() =>
    {
        CrashDisk synced = machine.Disk.AfterPowerCut(0, UnsyncedFates.Dropped);
        CrashDisk written = machine.Disk.AfterPowerCut(0, UnsyncedFates.Kept);
        (SavedLog durable, SavedLog found) = (ReadLog(synced), ReadLog(written));
        if ((durable.LastIndex, durable.State) != (found.LastIndex, found.State))
            Fail("start", $"builds on {found.LastIndex} and {found.State}, and has synced {durable.LastIndex} and {durable.State}");
        string database = machine.Options.DatabasePath;
        if (StoredPosition.Read(synced, database).Index != StoredPosition.Read(written, database).Index)
            Fail("start", "builds on a commit of its database that is not synced");
        // Opening an encrypted log would use the member's keys.
        if (!world.Plan.Encrypts && _damage.Chance(3000))
            CheckDamagedCopy(synced, durable);
        return durable;
    });

    /// <summary>The log of the stopped member is about to be damaged.</summary>
    public void RememberLog() => _beforeDamage = ReadSynced() is { } log ? (machine.MemberId, log) : null;

    /// <summary>No start can tell this damage from a power cut.</summary>
    public void ForgetLog() => _beforeDamage = null;

    /// <summary>A member that starts under its id after damage to its log has lost nothing by it. Otherwise it had to notice.</summary>
    public void CheckDamagedLog()
    {
        if (_beforeDamage is not var (id, before))
            return;
        _beforeDamage = null;
        if (id != machine.MemberId || machine.HasWrongData)
            return;
        world.Reached.Add("started with a damaged log");
        Read(isDamageExpected: true, read: () =>
        {
            RequireNoLoss(machine.Disk.AfterPowerCut(0, UnsyncedFates.Kept), before, "starts");
            return before;
        });
    }

    /// <summary>The log must have its snapshot and all that the database has applied, and the database the state of its index.</summary>
    public void CheckPowerCut()
    {
        if (machine.Running is null)
            return;
        Read(() =>
        {
            CrashDisk disk = PowerCut.Of(machine.Disk, machine.Options.LogDirectory, _chance);
            disk.CapacityBytes = long.MaxValue;
            SavedLog log = ReadLog(disk);
            var snapshots = new SnapshotDirectory(disk, machine.Options.SnapDirectory) { Keys = machine.Keys };
            if (log.Start.Index > 0 && snapshots.LoadNewest([log.Start]).Snapshot is null)
                Fail("snapshot", $"has a record of snapshot {log.Start.Index}, and not its file");
            bool isReplaced = StoredPosition.Read(disk, machine.Options.DatabasePath).Index < log.Start.Index;
            (ulong index, ulong term) =
                CheckDatabase(disk, isReplaced ? snapshots.DatabasePath(log.Start.Index) : machine.Options.DatabasePath);
            if (index < log.Start.Index || !log.Has(index, term))
                Fail("database and log", $"has a database at {index} of term {term}, and a log from {log.Start.Index} to {log.LastIndex}");
            return log;
        });
    }

    /// <summary>What <c>etcdctl snapshot save</c> gets must have the state of its index, and all that the member had shown.</summary>
    public void CheckSavedSnapshot(byte[] file, ulong shownIndex) => Read(() =>
    {
        using SimProcess.Scope check = SimProcess.Enter(null);
        (var disk, byte[] database) = (new CrashDisk(0), file[..^SHA256.HashSizeInBytes]);
        disk.Install("/snapshot.db", database);
        if (!file.AsSpan().EndsWith(SHA256.HashData(database)))
            Fail("saved snapshot", "sends a snapshot with a wrong hash");
        else if (CheckDatabase(disk, "/snapshot.db").Index is var index && world.States.HasChanged(index, shownIndex))
            Fail("saved snapshot", $"sends a snapshot of index {index}, and had shown {shownIndex}");
        return null;
    });

    /// <summary>Damages the end of a copy of the log, and opens that as a start does. It must be rejected, or have lost nothing. Real
    /// damage costs the cluster a member, so a run can have little of it.</summary>
    private void CheckDamagedCopy(CrashDisk disk, SavedLog before)
    {
        string folder = machine.Options.LogDirectory;
        disk.CapacityBytes = long.MaxValue;
        string newest = Path.Combine(folder, disk.List(folder).Last(static name => Path.GetExtension(name) == ".wal"));
        FaultKind kind = _damage.OneOf(FaultKind.FlippedBit, FaultKind.ZeroedPage, FaultKind.LostPage);
        if (new TailDamage(disk, newest, _damage).Spoil(kind))
            return;
        try
        {
            var options = new WalOptions { SegmentBytes = machine.StartOptions!.WalSegmentBytes, PreparesSegmentsInBackground = false };
            WriteAheadLog.Open(disk, folder, before.Start, options).Log.Dispose();
        }
        catch (Exception noticed) when (noticed is CorruptException or WalException)
        {
            return;
        }
        RequireNoLoss(disk, before, $"would start after {kind} in {newest}");
    }

    private void RequireNoLoss(CrashDisk disk, SavedLog before, string starts)
    {
        SavedLog found = ReadLog(disk);
        if (found.LastIndex < before.LastIndex || found.State.Term < before.State.Term || found.State.Commit < before.State.Commit)
        {
            world.Findings.Add(
                "damage: not noticed",
                $"{machine.Name} {starts} with {found.LastIndex} and {found.State}, and had saved {before.LastIndex} and {before.State}");
        }
    }

    private (ulong Index, ulong Term) CheckDatabase(CrashDisk disk, string path)
    {
        var clock = new StoppedClock(world.TimeOfDay);
        using var backend = BatchingBackend.Open(disk, path, new BackendOptions { Keys = machine.Keys }, clock);
        var tokens = TokenProvider.Open("simple", TimeSpan.FromMinutes(1), clock, Logger.None);
        var rooms = StoreRooms.Open(backend, new V2Store(), new LessorOptions(), new MvccOptions(), tokens, bcryptCost: 4, maxLearners: 1);
        backend.Abandon();
        if (backend.File.Database.Check() is [var fault, ..])
            Fail("pages", $"has a database with this fault: {fault}");
        using (rooms.Mvcc)
            world.States.CompareDatabase($"the disk of {machine.Name}", rooms, backend.ConsistentIndex);
        return (backend.ConsistentIndex, backend.ConsistentTerm);
    }

    /// <summary>Such a member deletes its log.</summary>
    private bool IsRepeatingFirstStart() => machine is { Running: null, HasDamage: false, HasWrongData: false }
        && !WriteAheadLog.Exists(machine.Disk.AfterPowerCut(0, UnsyncedFates.Dropped), machine.Options.LogDirectory);

    private SavedLog? ReadSynced() => Read(() => ReadLog(machine.Disk.AfterPowerCut(0, UnsyncedFates.Dropped)));

    private SavedLog ReadLog(CrashDisk disk)
    {
        string folder = machine.Options.LogDirectory;
        // Damage stays in a segment that no start needs.
        WalSnapshot start = WalReader.NewestSnapshots(disk, folder, (damage, _) =>
        {
            if (!world.BlamesDamage(machine))
                throw damage;
        })[^1];
        WalContents contents = WalReader.Read(disk, folder, start, machine.Keys);
        return new SavedLog(start, contents.HardState, contents.Entries);
    }

    private SavedLog? Read(Func<SavedLog?> read, bool isDamageExpected = false)
    {
        if ((machine.HasDamage && !isDamageExpected) || machine.HasWrongData || machine.Drive.HasLostWrites || machine.MemberId == 0)
            return null;
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Other);
        try
        {
            return read();
        }
        catch (KeyException sealedKey) when (sealedKey.Error == KeyError.Unavailable)
        {
            return null;
        }
        catch (Exception failure)
        {
            Fail("unreadable", $"could not read its files: {failure}");
            return null;
        }
    }

    private void Fail(string promise, string words) => world.Findings.Add($"not durable: {promise}", $"{machine.Name} {words}");

    private sealed record SavedLog(WalSnapshot Start, HardState State, IReadOnlyList<Entry> Entries)
    {
        public ulong LastIndex => Start.Index + (ulong)Entries.Count;

        public bool Has(ulong index, ulong term) =>
            index <= Start.Index || (index <= LastIndex && Entries[(int)(index - Start.Index - 1)].Term == term);
    }
}
