using Etcd.Audit.Records;

namespace Etcd.Audit.Policies;

/// <summary>One rule of a policy (docs/audit.md#policy). It matches a request that meets all its conditions; a null one is
/// always met.</summary>
/// <param name="Records">Level <c>Metadata</c>; false for <c>None</c>.</param>
public sealed record PolicyRule(bool Records)
{
    public IReadOnlySet<string>? Users { get; init; }

    public IReadOnlySet<Verb>? Verbs { get; init; }

    public IReadOnlyList<byte[]>? Prefixes { get; init; }

    public bool? IsRejected { get; init; }

    internal bool MatchesCall(Verb verb, string? user, bool isRejected) =>
        Verbs?.Contains(verb) != false && Users?.Contains(user ?? "") != false && (IsRejected ?? isRejected) == isRejected;

    /// <summary>One key under a prefix is enough to be recorded. To be left out, all must be: otherwise a client could hide any write by
    /// adding such a key to its transaction.</summary>
    internal bool MatchesKeys(Subject subject)
    {
        if (Prefixes is null)
            return true;
        if (subject.Omitted > 0)
            return Records;
        bool hasKeys = false;
        foreach (SubjectItem item in subject.Items)
        {
            if (item.Use == KeyUse.None)
                continue;
            hasKeys = true;
            if (IsUnderPrefix(item) == Records)
                return Records;
        }
        return hasKeys && !Records;
    }

    private bool IsUnderPrefix(SubjectItem item)
    {
        for (int i = 0; i < Prefixes!.Count; i++)
        {
            byte[] prefix = Prefixes[i];
            // The last of the unlisted keys is a part of their range, unlike the end of a request's range.
            bool isUnder = item.Use == KeyUse.DeletedBetween && item.RangeEnd.StartsWith(prefix) == Records ? Records
                : Records ? KeyRanges.Overlaps(item.Key, item.RangeEnd, prefix)
                : KeyRanges.IsInside(item.Key, item.RangeEnd, prefix);
            if (isUnder)
                return true;
        }
        return false;
    }
}
