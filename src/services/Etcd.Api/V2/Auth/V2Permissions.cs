using Etcd.Foundation.GoText;

namespace Etcd.Api.V2.Auth;

/// <summary>Which keys may be read and written: exact ones, and with a <c>*</c> at the end all that begin so.</summary>
/// <param name="Read">Null is not the same as empty in the documents.</param>
/// <param name="Write">As <paramref name="Read"/>.</param>
internal sealed record V2Permissions(IReadOnlyList<string>? Read, IReadOnlyList<string>? Write)
{
    public static V2Permissions All { get; } = new(["/*"], ["/*"]);

    public bool IsEmpty => Read is null or [] && Write is null or [];

    /// <param name="recursive">Everything below the key is touched, so only a pattern with <c>*</c> will do.</param>
    public bool Allows(string key, bool write, bool recursive) =>
        (write ? Write : Read)?.Any(pattern => Matches(pattern, key, recursive)) == true;

    /// <summary>These and others.</summary>
    /// <exception cref="V2HttpException">One of them is here already.</exception>
    public V2Permissions With(V2Permissions? granted) => new(
        Add(Read, granted?.Read, "read"),
        Add(Write, granted?.Write, "write"));

    /// <summary>These without others; what is not here is skipped.</summary>
    public V2Permissions Without(V2Permissions? revoked) => new(
        Sorted((Read ?? []).Except(revoked?.Read ?? [])),
        Sorted((Write ?? []).Except(revoked?.Write ?? [])));

    /// <summary>Null and empty lists differ.</summary>
    public bool Equals(V2Permissions? other) => other is not null && StringLists.AreSame(Read, other.Read) && StringLists.AreSame(Write, other.Write);

    public override int GetHashCode() => HashCode.Combine(Read?.Count, Write?.Count);

    private static bool Matches(string pattern, string key, bool recursive) =>
        pattern.EndsWith('*') ? key.StartsWith(pattern[..^1], StringComparison.Ordinal) : !recursive && key == pattern;

    private static IReadOnlyList<string> Add(IReadOnlyList<string>? present, IReadOnlyList<string>? granted, string kind)
    {
        var all = new HashSet<string>(present ?? [], StringComparer.Ordinal);
        foreach (string pattern in granted ?? [])
        {
            if (!all.Add(pattern))
                throw new V2HttpException(409, $"auth: Granting duplicate {kind} permission {pattern}");
        }
        return Sorted(all);
    }

    private static IReadOnlyList<string> Sorted(IEnumerable<string> patterns) => [.. patterns.Order(GoStringComparer.Instance)];
}
