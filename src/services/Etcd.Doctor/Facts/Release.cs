using System.Globalization;

namespace Etcd.Doctor.Facts;

/// <summary>The release of this server that a member runs. Its version cannot tell, because that is the version of etcd's API.</summary>
/// <param name="Name">Such as <c>3.7.1+sharp.8</c>, or <c>3.7.1+sharp.8.git20270109.0326.78a64f6a1</c> for a build after it.</param>
public sealed record Release(string Name)
{
    private const string Marker = "sharp.";
    private const int LongestName = 80;

    /// <summary>These do not report their release.</summary>
    private static readonly Release s_early = new($"{Marker}7 or earlier");

    /// <summary>Sorts by the number of the release, and then by the time of a later build.</summary>
    public static Comparer<Release> ByAge { get; } = Comparer<Release>.Create(static (one, other) =>
        one.Number != other.Number ? one.Number.CompareTo(other.Number) : string.CompareOrdinal(one.Name, other.Name));

    private int Number => this != s_early && Name.Split(Marker) is [_, var rest]
        && int.TryParse(rest.Split('.')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0;

    /// <returns>Null for Go's etcd, for a build for development, and without metrics.</returns>
    public static Release? In(MetricSamples metrics) => metrics.All("etcd_server_release_info") is [var reported, ..]
        ? reported.Label("release") is [_, ..] name ? new(name[..Math.Min(name.Length, LongestName)]) : null
        : metrics.IsOfThisServer ? s_early : null;
}
