namespace Etcd.Audit.Records;

/// <summary>Compares a key or range, as a request gives it, with a prefix or a key. An empty end means one key, a zero byte no
/// end.</summary>
internal static class KeyRanges
{
    public static bool Contains(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end, ReadOnlySpan<byte> wanted) =>
        end.IsEmpty ? key.SequenceEqual(wanted) : key.SequenceCompareTo(wanted) <= 0 && IsBefore(wanted, end);

    public static bool Overlaps(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end, ReadOnlySpan<byte> prefix) =>
        key.StartsWith(prefix) || Contains(key, end, prefix);

    public static bool IsInside(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end, ReadOnlySpan<byte> prefix) =>
        key.StartsWith(prefix) && (end.IsEmpty || (end is not [0] && (end.StartsWith(prefix) || IsEndOf(prefix, end))));

    /// <summary>Whether a v2 key, if it is a directory, has the other in it at any depth.</summary>
    public static bool IsFolderOf(ReadOnlySpan<byte> folder, ReadOnlySpan<byte> key) =>
        key.StartsWith(folder) && (folder is [(byte)'/'] || key[folder.Length..] is [(byte)'/', ..]);

    /// <summary>An end that may have been cut counts as a part of the range.</summary>
    private static bool IsBefore(ReadOnlySpan<byte> wanted, ReadOnlySpan<byte> end) =>
        end is [0] || wanted.SequenceCompareTo(end) < 0 || (end.Length == Subject.MaxKeyBytes && wanted.StartsWith(end));

    private static bool IsEndOf(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> end) =>
        end.Length == prefix.Length && end[..^1].SequenceEqual(prefix[..^1]) && end[^1] == prefix[^1] + 1;
}
