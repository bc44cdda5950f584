using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Checkers;

/// <summary>Holds a rebuilt cluster to what docs/recover/backup.md promises, before its first client comes.</summary>
internal sealed class RebuildChecker(Disaster lost, World world)
{
    private const long Billion = 1_000_000_000;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly SimProcess _process = world.NewClientProcess("rebuilder");

    /// <summary>Then the model continues. The log of revisions begins after the removal of some clients' keys, because their checks
    /// expect none.</summary>
    public void CheckStart(Promise promise)
    {
        if (!Await(() => world.Members.TrueForAll(static machine => machine.Running is { IsReady: true }), "not all members are ready"))
            return;
        foreach (SimMember machine in world.Members)
        {
            machine.ForcesNewCluster = false;
            CheckIdentity(machine.Name, machine.Running!, promise);
            CheckData(machine.Name, machine.Running!, promise);
            if (world.Plan.Rebuild == RebuildKind.InitFrom && lost.World.Managed!.FindRejectedClient(machine) is { } reason)
                world.Findings.Add("rebuild: client cut off", reason);
        }
        if (!ContinueModel(promise))
            return;
        Task? clearing = null;
        _process.Soon("clear", () => clearing = ClearAsync());
        // The only member may have crashed since its response.
        bool IsServed() => world.Members.Any(static machine => machine.Running is { IsReady: true });
        if (Await(() => clearing is { IsCompleted: true } && IsServed(), "it takes no write"))
            world.Log.BeginAfter(world.Members.Max(static machine => machine.Running?.Kv.CurrentRevision ?? 0));
    }

    /// <summary>After the calm: nobody has renewed the leases that came back.</summary>
    public void CheckEnd()
    {
        if (world.Leader?.Running is { } leader && ReadAll(leader).FirstOrDefault(static pair => pair.Lease != 0) is { } held)
            world.Findings.Add("lease: outlived", $"{held.Key.ToStringUtf8()} still exists, with lease {held.Lease:x} of the lost cluster");
    }

    /// <summary>Waits for a member that has published the newest entry, and no part of a later one.</summary>
    private bool ContinueModel(Promise promise)
    {
        Member? FindNewest() => world.Members.Select(static machine => machine.Running).FirstOrDefault(member =>
            member is { IsReady: true } && member.AppliedIndex >= world.States.AppliedIndex);

        if (!Await(() => FindNewest() is not null, "no member has the newest entry"))
            return false;
        Member newest = FindNewest()!;
        if (RestoredModel.Of(newest, lost.World, promise) is not { } restored)
        {
            world.Findings.Add("rebuild: wrong users", $"revision {promise.Revision} did not have {StoredState.Of(newest.Rooms).Auth}");
            return false;
        }
        world.States.Continue((int)newest.AppliedIndex, restored);
        return true;
    }

    private bool Await(Func<bool> condition, string otherwise)
    {
        world.Scheduler.RunUntil(world.Scheduler.Now + s_patience, () => condition() || world.Findings.All.Count > 0);
        if (!condition() && world.Findings.All.Count == 0)
            world.Findings.Add("rebuild: no service", $"after {s_patience.TotalSeconds} s, {otherwise}");
        return world.Findings.All.Count == 0;
    }

    private void CheckIdentity(string name, Member member, Promise promise)
    {
        bool isForced = world.Plan.Rebuild == RebuildKind.ForceNewCluster;
        if ((member.ClusterId == lost.ClusterId) != isForced || member.ClusterId != world.Members[0].Running!.ClusterId)
            world.Findings.Add("rebuild: wrong cluster", $"{name} is of cluster {member.ClusterId:x}; the lost one was {lost.ClusterId:x}");
        ulong[] ids = [.. member.Cluster.Current.Members.Select(static each => each.Id).Order()];
        if (!ids.SequenceEqual(world.Members.Select(static machine => machine.MemberId).Order())
            || member.Cluster.Current.Members.Any(static each => each.IsLearner)
            || member.MemberId != (promise.MemberId ?? member.MemberId))
        {
            world.Findings.Add(
                "rebuild: wrong members", $"{name} is {member.MemberId:x} in {string.Join(", ", member.Cluster.Current.Members)}");
        }
        if (promise.MemberId is { } kept && lost.Members.Any(old => old.Id != kept && !member.Cluster.Current.IsRemoved(old.Id)))
            world.Findings.Add("rebuild: wrong members", $"{name} does not count all other old members as removed");
        if (!isForced && member.Kv.CompactedRevision < promise.Revision + Billion)
            world.Findings.Add("rebuild: revision not raised", $"{name} is compacted at {member.Kv.CompactedRevision}");
    }

    private void CheckData(string name, Member member, Promise promise)
    {
        IReadOnlyList<KeyValue> pairs = ReadAll(member);
        foreach ((string key, LoggedChange expected, LoggedChange actual) in lost.World.Log.Differences(pairs, promise.Revision))
        {
            bool hasExpired = expected.Lease != 0 && actual == default;
            // A survivor's log is applied to its end.
            bool isLater = promise.MemberId is not null && expected == default && key.StartsWith(Disaster.Prefix, StringComparison.Ordinal);
            if (!hasExpired && !isLater)
                world.Findings.Add("rebuild: wrong data", $"at {promise.Revision}, {key} was {expected}; {name} has {actual}");
        }
        HashSet<(string, long)> written = [.. pairs.Select(static pair => (pair.Key.ToStringUtf8(), pair.ModRevision))];
        foreach ((string key, long revision) in lost.Acknowledged.Where(write => promise.HasAllAcknowledged && !written.Contains(write)))
            world.Findings.Add("rebuild: acknowledged write lost", $"{name} lacks {key} of revision {revision}");
    }

    public static IReadOnlyList<KeyValue> ReadAll(Member member, long revision = 0)
    {
        if (member.Kv.Range(KvCodec.EncodeRange("\0", "\0", revision, serializable: true), out RangeReply? reply) is { } refusal)
            throw new EtcdException(refusal);
        using (reply)
            return KvCodec.ReadRange(reply!);
    }

    private async Task ClearAsync()
    {
        foreach (string prefix in (string[])["k", "w"])
        {
            byte[] request =
                new DeleteRangeRequest { Key = KvCodec.Bytes($"{prefix}/"), RangeEnd = KvCodec.Bytes($"{prefix}0") }.ToByteArray();
            CallAnswer<ApplyResult> answer;
            do
                answer = await world.ClientNetwork.CallAsync(_process, world.Members[0], one => DeleteAsync(one, request), s_patience / 4);
            while (answer is not { Fate: CallFate.Answered, Value.Error: null });
        }
    }

    private Task<ApplyResult> DeleteAsync(Member member, byte[] request) =>
        member.ProposeAsync(RequestKind.DeleteRange, request, world.Caller, CancellationToken.None).AsTask();
}
