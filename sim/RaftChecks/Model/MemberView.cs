using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>What the rules and the schedules know about a member between two inputs.</summary>
/// <param name="Role">Null while it is down. Its state and log are then those of its disk.</param>
/// <param name="Matches">How much of a leader's log each member has acknowledged.</param>
internal sealed record MemberView(
    ulong Id, RaftRole? Role, HardState State, LogPrefix Log, ulong AppliedIndex, TrackerConfig Config,
    (ulong Id, ulong Index)[] Matches, DiskContent Disk)
{
    public bool Leads => Role == RaftRole.Leader;

    public LogPrefix Committed => Log.UpTo(State.Commit);

    /// <summary>Whether its configuration has that voter or learner.</summary>
    public bool Counts(ulong memberId) => Config.Voters.Contains(memberId) || Config.Learners.Contains(memberId);

    public override string ToString() =>
        $"{Role?.ToString() ?? "down"}, term {State.Term}, log {Log}, commit {State.Commit}, applied {AppliedIndex}, "
        + $"saved {Disk.Log}, {Config}";
}
