using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Workers;
using Etcd.Store.Alarms;
using Etcd.Store.Apply;
using Etcd.Store.Lease;
using Google.Protobuf;
using LeaseCheckpoint = Etcd.Store.Lease.LeaseCheckpoint;

namespace Etcd.Server.Leases;

/// <summary>What the leader does for leases: turns expired ones into LeaseRevoke proposals and long ones into
/// checkpoints, so that a lease never lives longer because the leader changed.</summary>
internal sealed class LeaseWorker(
    Lessor leases, AlarmStore alarms, Proposer proposer, ClusterCapabilities capabilities, RaftView view, AppliedPosition applied,
    LeaseClock leaseClock, Jobs jobs, TimeProvider clock, Logger log)
{
    /// <summary>etcd's scan interval.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private static int CheckpointsPerScan => Limit.Of(1000, least: 1);

    // Revocations go in small rounds, each after the one before is applied: a client's write waits for one round at most.
    private static int RevocationsPerRound => Limit.Of(100, least: 1);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10);

    // With slow commits, rounds overlap, so that as many leases end as in etcd: a thousand a second.
    private static readonly TimeSpan s_longestRound = TimeSpan.FromMilliseconds(90);

    // A scan takes over from the rounds that the scan before it began.
    private int _scans;

    /// <summary>Called every <see cref="Interval"/> of a term. It does not wait for what it begins.</summary>
    public void Scan(LeaderTerm term)
    {
        ulong committed = view.CommittedIndex;
        Planted.Bug("StalledLeaderExpiresLeases", ref committed, 0UL);
        leaseClock.Follow(committed, applied.Index);
        _ = jobs.AttemptAsync("lease expiry", () => RevokeExpiredAsync(Interlocked.Increment(ref _scans), term));
        _ = jobs.AttemptAsync("lease checkpoints", () => CheckpointAsync(term));
    }

    private static LeaseCheckpoint Reset(LeaseCheckpoint checkpoint) => checkpoint with { RemainingSeconds = 0 };

    private async Task CheckpointAsync(LeaderTerm term)
    {
        List<LeaseCheckpoint> due = leases.DueCheckpoints(leaseClock.Now, CheckpointsPerScan);
        // Compat: by default a Go leader never resets a checkpoint. It would confirm each renewal, and extend by the old remainder only.
        List<LeaseCheckpoint> proposed =
            capabilities.HasGoMember ? [.. due.Concat(leases.ListCheckpoints().Take(CheckpointsPerScan)).Select(Reset)] : due;
        while (proposed.Count > 0 && !await ProposeAsync(proposed, term))
        {
            // A proposal that has timed out may still be applied. Only a later reset makes sure that it does not count.
            proposed = due.ConvertAll(Reset);
            await Task.Delay(Interval, clock, term.Cancellation);
        }
        leases.SettleCheckpoints(due);
    }

    private Task<bool> ProposeAsync(List<LeaseCheckpoint> checkpoints, LeaderTerm term)
    {
        var request = new LeaseCheckpointRequest();
        foreach ((long id, long seconds) in checkpoints)
            request.Checkpoints.Add(new Protocol.Rpc.LeaseCheckpoint { ID = id, RemainingTTL = seconds });
        return ProposeAsync(RequestKind.LeaseCheckpoint, request, term, "failed to checkpoint leases", ("leases", checkpoints.Count));
    }

    private async Task RevokeExpiredAsync(int scan, LeaderTerm term)
    {
        // A CORRUPT alarm would reject each revocation, so expired leases stay due until it ends.
        while (scan == Volatile.Read(ref _scans) && !term.Cancellation.IsCancellationRequested && !alarms.HasCorrupt)
        {
            Task[] round = [.. leases.Advance(leaseClock.Now, RevocationsPerRound).Select(id => RevokeAsync(id, term))];
            if (round.Length < RevocationsPerRound)
                return;
            await Task.WhenAny(Task.WhenAll(round), Task.Delay(s_longestRound, clock, CancellationToken.None));
            await Task.Delay(s_pause, clock, term.Cancellation);
        }
    }

    private Task<bool> RevokeAsync(long id, LeaderTerm term)
    {
        LogField lease = ("lease-id", $"{id:x16}");
        log.Debug("a lease has expired; revoking it", lease);
        return ProposeAsync(RequestKind.LeaseRevoke, new LeaseRevokeRequest { ID = id }, term, "failed to revoke lease", lease);
    }

    /// <summary>A proposal that fails is made again later, so the failure is only logged.</summary>
    /// <returns>Whether it was applied.</returns>
    private async Task<bool> ProposeAsync(RequestKind kind, IMessage request, LeaderTerm term, string failure, LogField about)
    {
        try
        {
            await proposer.CarryOutAsLeaderAsync(kind, request, term);
            return true;
        }
        catch (Exception problem) when (problem is not (OperationCanceledException or InvariantException))
        {
            // Raft drops proposals during a transfer of leadership, which may fail. A CORRUPT alarm may overtake a revocation.
            EtcdError? error = (problem as EtcdException)?.Error;
            if (request is LeaseRevokeRequest revocation && (error == EtcdError.NotLeader || error == EtcdError.Corrupt))
                leases.RevocationDropped(revocation.ID, leaseClock.Now + (Interval / 2));
            log.Warn(failure, about, ("error", problem.Message));
            return false;
        }
    }
}
