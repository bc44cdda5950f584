namespace Etcd.Server.Autopilot;

/// <summary>What the leader sees in one round.</summary>
/// <param name="Elapsed">Since the round before, by the monotonic clock.</param>
/// <param name="Members">Including the leader, and without standby learners.</param>
internal sealed record Observation(ulong Term, ulong CommittedIndex, TimeSpan Elapsed, IReadOnlyList<ObservedMember> Members);

/// <summary>One member of an <see cref="Observation"/>.</summary>
internal sealed record ObservedMember(ulong Id)
{
    public bool IsLearner { get; init; }

    /// <summary>It responded to a heartbeat of this term since the round before.</summary>
    public bool Responded { get; init; }

    /// <summary>Its process keeps a connection, even if it is too busy for raft.</summary>
    public bool IsConnected { get; init; }

    public bool ReceivesSnapshot { get; init; }

    /// <summary>Its name and client URLs are in the membership.</summary>
    public bool HasPublished { get; init; }

    public bool HasCorruptAlarm { get; init; }

    /// <summary>The last entry that is known to be on its disk.</summary>
    public ulong MatchIndex { get; init; }
}
