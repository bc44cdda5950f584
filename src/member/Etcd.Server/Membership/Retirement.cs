using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;

namespace Etcd.Server.Membership;

/// <summary>The end of a member that was removed from its cluster (docs/formats/peer.md#removed-members). It cannot finish requests any
/// more, so it rejects them and asks to be stopped at once: that closes its client port, and clients move to another member.</summary>
internal sealed class Retirement(
    ulong memberId, Proposer proposer, ReadBarrier barrier, ExclusionMarks marks, MemberOptions options, MemberEnd end, TimeProvider clock,
    Logger log)
{
    /// <summary>Lets the last messages out, so that the others learn that the removal is committed.</summary>
    private static readonly TimeSpan s_lastMessages = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task? _leaving;

    public bool HasBegun => Volatile.Read(ref _leaving) is not null;

    /// <param name="saidBy">Who told of the removal.</param>
    public void Begin(string saidBy)
    {
        lock (_lock)
            _leaving ??= LeaveAsync(saidBy);
    }

    /// <summary>A stop waits for this before it ends raft and the network. It is complete if the member was not removed.</summary>
    public ValueTask WaitForLastMessagesAsync()
    {
        lock (_lock)
            return new(_leaving ?? Task.CompletedTask);
    }

    private async Task LeaveAsync(string saidBy)
    {
        log.Warn("server has been removed from the cluster", LogField.Hex("local-member-id", memberId), ("said-by", saidBy));
        LogField[] advice = Replacement.RescueAfterRestore(options) is { } rescue ? [("fix", rescue)] : [];
        log.Warn(
            "the member has been permanently removed from the cluster; the data-dir used by this member must be removed",
            [("data-dir", options.DataDirectory), .. advice]);
        // A rejected request continues on the thread that rejects it, which must not be in the middle of applying an entry.
        await Task.Delay(TimeSpan.FromMilliseconds(1), clock, CancellationToken.None);
        proposer.StopExceptForMembership();
        barrier.Fail(EtcdError.Stopped);
        end.Complete();
        await ThreadRules.MoveToPool();
        marks.NoteRemoval();
        await Task.Delay(s_lastMessages, clock, CancellationToken.None);
        proposer.Stop();
    }
}
