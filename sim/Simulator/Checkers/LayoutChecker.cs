using Etcd.Server;
using Etcd.Simulation.Runs;
using Etcd.Store.AtRest;

namespace Etcd.Simulation.Checkers;

/// <summary>Every file that a member uses in its data directory has a row in <see cref="MemberLayout"/>.</summary>
internal sealed class LayoutChecker(MemberOptions options, Findings findings)
{
    private readonly Dictionary<string, Place> _places = new(StringComparer.Ordinal)
    {
        [options.DataDirectory] = Place.Data,
        [options.MemberDirectory] = Place.Member,
        [options.SnapDirectory] = Place.Snap,
        [options.LogDirectory] = Place.Wal,
        [options.AuditDirectory] = Place.Audit,
    };

    public void Check(string path)
    {
        if (_places.TryGetValue(Path.GetDirectoryName(path) ?? "", out Place place) && MemberLayout.Find(place, Path.GetFileName(path)) is null)
            findings.Add("unlisted file", $"{options.Name} uses {path}, which MemberLayout lacks");
    }
}
