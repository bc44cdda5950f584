using System.Globalization;
using Etcd.Archive.Format;
using Etcd.Archive.Writing;

namespace Etcd.Archive.Forks;

/// <summary>An object whose name shows that a cluster without a timeline is running (docs/formats/archive.md#beacons).</summary>
/// <param name="Count">Rises for as long as the cluster runs.</param>
public sealed record Beacon(ulong ClusterId, long Count)
{
    public string Name => string.Create(CultureInfo.InvariantCulture, $"alive-1-{ClusterId:x}-{Count}");

    /// <summary>Finds the beacons in a listing of the archive's top folder.</summary>
    public static IEnumerable<Beacon> In(IEnumerable<string> names) => names.SelectMany(static name =>
        name.Split('-') is ["alive", "1", var cluster, var count]
        && ulong.TryParse(cluster, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            ? ObjectNames.NumbersIn([count]).Select(number => new Beacon(id, number))
            : []);

    /// <summary>Replaces a cluster's beacon with the next one.</summary>
    /// <param name="names">A recent listing of the archive's top folder.</param>
    public static async Task AdvanceAsync(
        IObjectStore store, IEnumerable<string> names, ulong clusterId, CancellationToken cancellationToken)
    {
        Beacon[] older = [.. In(names).Where(each => each.ClusterId == clusterId).OrderBy(static each => each.Count)];
        var next = new Beacon(clusterId, older.Select(static each => each.Count).DefaultIfEmpty().Max() + 1);
        if (await store.CreateAsync(next.Name, "\n"u8.ToArray(), cancellationToken))
            await Leftovers.DeleteAsync(store, [.. older.Select(static each => each.Name)], cancellationToken);
    }
}
