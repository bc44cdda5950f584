using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;

namespace Etcd.Doctor.Facts;

/// <summary>What the members said when they were asked.</summary>
public sealed record ClusterFacts
{
    /// <summary>When they were asked, by the clock of this machine.</summary>
    public required DateTimeOffset AskedAt { get; init; }

    public required IReadOnlyList<MemberFacts> Members { get; init; }

    public IReadOnlyList<AlarmMember> Alarms { get; init; } = [];

    /// <summary>What fills the database. Null unless one is nearly full and a member has told this user about all keys.</summary>
    public UsageResponse? Usage { get; init; }

    /// <summary>Leases that have ended and still exist, with the seconds since their end.</summary>
    public IReadOnlyList<(long LeaseId, long Seconds)> OverdueLeases { get; init; } = [];

    /// <summary>Why members, alarms and leases could not be read; null if they could.</summary>
    public string? Refusal { get; init; }

    /// <summary>Some member that has data gave no hash, or one of another compaction.</summary>
    public bool LacksComparableHashes { get; init; }

    /// <summary>Some member gave a hash, but no list of its leases.</summary>
    public bool LacksLeaseLists { get; init; }

    /// <summary>Members that have applied the same entries have different revisions or auth revisions.</summary>
    public bool RevisionsDiffer { get; init; }

    /// <summary>Members that have applied the same entries have different v2 keys or indexes.</summary>
    public bool V2StoresDiffer { get; init; }

    /// <summary>The v2 stores were never seen equal, and did not keep still.</summary>
    public bool LacksComparableV2Stores { get; init; }

    public IEnumerable<MemberFacts> Answering => Members.Where(static member => member.Answers);

    public IEnumerable<MemberFacts> Voters => Members.Where(static member => member is { IsLearner: false, IsUnlisted: false });

    /// <summary>Votes that an election and a write need.</summary>
    public int Majority => (Voters.Count() / 2) + 1;

    /// <summary>The members that name a leader. A learner never campaigns and keeps naming a dead leader, so it counts only if no voter
    /// has told its term.</summary>
    internal IEnumerable<MemberFacts> Led => Answering.Where(member =>
        member.LeaderId != 0 && !(member.IsLearner && Voters.Any(static voter => voter is { Answers: true, Term: > 0 })));

    /// <summary>The member that most members follow, and among equals the one elected last; null if no member knows a leader.</summary>
    public MemberFacts? Leader => Led.GroupBy(static member => member.LeaderId)
        .MaxBy(static followers => (followers.Count(), followers.Max(static member => member.Term))) is { } most
        ? Members.FirstOrDefault(member => member.Id == most.Key)
        : null;

    /// <summary>Entries that the leader has committed and a member has not applied; 0 if one of them does not tell.</summary>
    public ulong EntriesBehind(MemberFacts member) =>
        member.AppliedIndex > 0 && Leader is { } leader && leader.CommittedIndex > member.AppliedIndex ? leader.CommittedIndex - member.AppliedIndex : 0;
}
