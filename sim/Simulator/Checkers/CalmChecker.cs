using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Etcd.Store.Backend;

namespace Etcd.Simulation.Checkers;

/// <summary>After the calm, nothing is left undone: each voter serves, all leases have ended, and compacted records are gone.</summary>
internal sealed class CalmChecker(World world)
{
    /// <summary>A few messages get lost even without a fault.</summary>
    private const int Attempts = 3;

    private readonly ApiClient _client = new(world, "last reader");

    public void Check()
    {
        foreach (SimMember machine in world.Members.FindAll(static machine => machine is { IsWanted: true, Running: not null }))
        {
            if (world.States.Model is [.., var last] && machine.Running is { } member)
                CheckState(machine, member, last);
            bool isDone = world.States.Cluster.Find(machine.MemberId) is not { IsLearner: false };
            if (!isDone)
                _client.Start(async () => isDone = await ServesAsync(machine));
            world.Scheduler.RunUntil(world.Scheduler.Now + (2 * Attempts * ApiClient.Patience), () => isDone);
            if (!isDone)
                world.Findings.Add("no recovery", $"it does not serve: {ClusterRun.Describe(machine)}, {machine.Running?.Readiness}");
        }
    }

    private void CheckState(SimMember machine, Server.Member member, KeySpace last)
    {
        world.States.CompareKeys(machine.Name, member.Rooms, member.AppliedIndex);
        if (!last.Leases.IsEmpty)
            world.Findings.Add("lease: outlived", $"nobody renews {string.Join(", ", last.Leases.Keys)}");
        if (last.Compacted < 1 || member.Kv.HasCompactionWork)
            return;
        int surplus = -last.At(last.Compacted)!.Count(pair => pair.ModRevision < last.Compacted);
        BackendView records = member.Rooms.Backend.Pin();
        // As in Go, the empty record by which a restore raises the revision stays.
        for (RecordCursor cursor = records.Scan(default); cursor.MoveNext() && cursor.Revision.Main < last.Compacted;)
            surplus += cursor.Value.IsEmpty ? 0 : 1;
        records.Unpin();
        if (surplus > 0)
            world.Findings.Add("compaction unfinished", $"{machine.Name} has {surplus} needless records before revision {last.Compacted}");
    }

    private async Task<bool> ServesAsync(SimMember machine)
    {
        var read = new RangeRequest { Key = KvCodec.Bytes("k") };
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if ((await _client.CallAsync<RangeResponse>("KV/Range", read, machine)).Value is not null
                && (await _client.CallAsync<AlarmResponse>("Maintenance/Alarm", new AlarmRequest(), machine)).Value is not null)
            {
                return true;
            }
        }
        return false;
    }
}
