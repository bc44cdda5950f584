using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Applying;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Wal;

namespace Etcd.Server.Snapshots;

/// <summary>Brings about a snapshot after which a start needs no file from before the request. One thread at a time.</summary>
internal sealed class FreshSnapshot(
    WriteAheadLog wal, SnapshotKeeper snapshots, ApplyInbox apply, AppliedPosition applied, Proposer proposer, Logger log)
{
    private ulong? _after;
    private Task _proposal = Task.CompletedTask;

    /// <summary>The next <see cref="Advance"/> begins a new request.</summary>
    public void Reset() => _after = null;

    /// <summary>Called until it returns the snapshot's index.</summary>
    public ulong? Advance(CancellationToken stopping)
    {
        // The log keeps a segment until a snapshot lies beyond the first entry of the next one.
        ulong after = _after ??= Math.Max(wal.LastIndex + 1, wal.TailFirstIndex), taken = wal.SyncSnapshot();
        Planted.Bug("OldFilesGoTooEarly", ref taken, ulong.MaxValue);
        if (taken > after)
        {
            Reset();
            return taken;
        }
        if (applied.Index > after)
            apply.Commands.Add(snapshots.Request);
        if (_proposal.IsCompleted)
            _proposal = ProposeAsync(after, stopping);
        return null;
    }

    // An idle cluster has no entry to take a snapshot at, nor the one after it that the archive waits for. Listing the alarms is an
    // entry that every etcd knows, and that changes nothing.
    private async Task ProposeAsync(ulong after, CancellationToken stopping)
    {
        try
        {
            do
                await proposer.CarryOutAsync(RequestKind.Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get }, stopping);
            while (applied.Index <= after);
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            log.Debug("failed to add an entry for a snapshot", LogField.Error(failure));
        }
    }
}
