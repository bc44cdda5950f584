namespace Etcd.Api.V2.Auth;

/// <summary>Lists as Go's DeepEqual compares them.</summary>
internal static class StringLists
{
    /// <summary>The same texts in the same order; null equals only null.</summary>
    public static bool AreSame(IReadOnlyList<string>? left, IReadOnlyList<string>? right) =>
        left is null || right is null ? left is null && right is null : left.SequenceEqual(right);
}
