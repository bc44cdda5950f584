using Etcd.Store.Membership;

namespace Etcd.Server.Autopilot;

/// <summary>Which changes of membership a leader makes by itself. None by default.</summary>
public sealed record AutopilotOptions
{
    public bool PromotesLearners { get; set; }

    /// <summary>A member that has not responded for so long is removed; zero is never.</summary>
    public TimeSpan RemovesDeadAfter { get; set; }

    /// <summary>Names of the learners that are neither promoted nor removed automatically.</summary>
    public IReadOnlyList<string> StandbyLearners { get; set; } = [];

    /// <summary>How long a member must have been healthy to be promoted, or to count in a quorum.</summary>
    public TimeSpan StableAfter { get; set; } = TimeSpan.FromSeconds(5);

    public bool IsOn => PromotesLearners || RemovesDeadAfter > TimeSpan.Zero;

    public bool IsStandby(StoredMember member) => member.IsLearner && StandbyLearners.Contains(member.Name);
}
