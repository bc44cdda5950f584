using Etcd.Audit.Records;

namespace Etcd.Audit.Policies;

/// <summary>One rule of a policy (docs/secure/audit.md#policy). It matches an operation that meets all its conditions; a null one is
/// always met.</summary>
/// <param name="Records">Level <c>Metadata</c>; false for <c>None</c>.</param>
public sealed record PolicyRule(bool Records)
{
    public IReadOnlySet<string>? Users { get; init; }

    public IReadOnlySet<Verb>? Verbs { get; init; }

    public IReadOnlyList<byte[]>? Prefixes { get; init; }

    public bool? IsRejected { get; init; }

    internal bool MatchesCaller(string? user, bool isRejected) =>
        Users?.Contains(user ?? "") != false && (IsRejected ?? isRejected) == isRejected;

    /// <summary>To be recorded, it is enough that an operation may touch a prefix. To be left out, it must lie under one.</summary>
    internal bool MatchesKey(in Operation operation)
    {
        if (Prefixes is null)
            return true;
        if (operation.Reach != Reach.Item)
            return Records && operation.Reach == Reach.AnyKey;
        // A right to keys is not a use of them.
        if (!Records && operation.Item.Use == KeyUse.Permission)
            return false;
        return IsUnderPrefix(operation.Item) || (Records && operation.Request.HasFolders && IsFolderOfPrefix(operation.Item.Key));
    }

    private bool IsFolderOfPrefix(ReadOnlySpan<byte> key)
    {
        for (int i = 0; i < Prefixes!.Count; i++)
        {
            if (KeyRanges.IsFolderOf(key, Prefixes[i]))
                return true;
        }
        return false;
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
