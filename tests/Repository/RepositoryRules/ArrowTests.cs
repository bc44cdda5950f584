using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace RepositoryRules;

/// <summary>The project files say what docs/architecture.md says.</summary>
public sealed partial class ArrowTests
{
    [Fact]
    public void Rooms_ProjectReferences_EqualTheTableInTheDocument()
    {
        IEnumerable<string> documented = DocumentedRooms().Select(static r => $"{r.Key} → {string.Join(", ", r.Value)}");
        IEnumerable<string> actual = ProjectRooms().Select(static r => $"{r.Key} → {string.Join(", ", r.Value)}");
        Assert.Equal(documented.Order(StringComparer.Ordinal), actual.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Rooms_FollowedAlongTheArrows_NeverComeBack()
    {
        SortedDictionary<string, string[]> rooms = ProjectRooms();
        foreach (string room in rooms.Keys)
            Assert.DoesNotContain(room, Reachable(rooms, room));
    }

    [Fact]
    public void Layers_OfTheSolution_AreThoseOfTheDiagram_AndNoneUsesAHigherOne()
    {
        SortedDictionary<string, string[]> references = ProjectRooms();
        string page = File.ReadAllText(Repository.Combine("docs/architecture.md"));
        HashSet<string> usable = [];
        foreach (XElement layer in XDocument.Load(Repository.Combine("Etcd.slnx")).Descendants("Folder")
            .Where(static folder => folder.HasElements && folder.Attribute("Name")!.Value.StartsWith("/src/", StringComparison.Ordinal)))
        {
            string[] projects = [.. layer.Elements().Select(static one => Path.GetFileNameWithoutExtension(one.Attribute("Path")!.Value))];
            string name = layer.Attribute("Name")!.Value.Split('/')[2];
            Assert.All(projects, project => Assert.True(Directory.Exists(Repository.Combine($"src/{name}/{project}")), project));
            usable.UnionWith(projects);
            Assert.Empty(projects.SelectMany(project => references[project]).Except(usable));
            Assert.Matches($"│ {name} +│ {string.Join("  ", projects.Select(static project => project["Etcd.".Length..]))} +│", page);
        }
        Assert.Empty(references.Keys.Except(usable));
    }

    [Theory]
    [InlineData("Etcd.Raft")]
    [InlineData("Etcd.Bolt")]
    public void ConsensusAndStorage_FollowedAlongTheArrows_ReachOnlyFoundationAndProtocol(string project) =>
        Assert.Empty(Reachable(ProjectRooms(), project).Except(["Etcd.Foundation", "Etcd.Protocol"]));

    [Fact]
    public void Log_FollowedAlongTheArrows_ReachesOnlyProtocolAndEncryption() => Assert.Empty(
        Reachable(ProjectRooms(), "Etcd.Wal")
            .Except(["Etcd.Protocol", "Etcd.Encryption", .. Reachable(ProjectRooms(), "Etcd.Encryption")]));

    /// <summary>docs/adr/0042-what-stays-in-hosting.md</summary>
    [Fact]
    public void Hosting_TheMembersFiles_DoNotUseTheProxies() =>
        Assert.Equal(
            ["Configuration/ProxySettings.cs", "ServerStart.cs"],
            Repository.Sources("src/hosting/Etcd.Hosting").Where(static path => ProxyNamespace().IsMatch(File.ReadAllText(path)))
                .Select(static path => Repository.WithSlashes(Path.GetRelativePath(Repository.Combine("src/hosting/Etcd.Hosting"), path)))
                .Where(static path => !ProxyNamespace().IsMatch($"Etcd.Hosting.{path}")).Order(StringComparer.Ordinal));

    private static HashSet<string> Reachable(SortedDictionary<string, string[]> rooms, string start)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var toVisit = new Stack<string>(rooms[start]);
        while (toVisit.TryPop(out string? room))
        {
            if (seen.Add(room))
                rooms[room].ToList().ForEach(toVisit.Push);
        }
        return seen;
    }

    private static SortedDictionary<string, string[]> DocumentedRooms()
    {
        var rooms = new SortedDictionary<string, string[]>(StringComparer.Ordinal);
        foreach (Match row in TableRow().Matches(File.ReadAllText(Repository.Combine("docs/architecture.md"))))
        {
            string uses = row.Groups["uses"].Value.Trim();
            rooms.Add(row.Groups["room"].Value, uses == "–" ? [] : [.. uses.Split(", ").Order(StringComparer.Ordinal)]);
        }
        return rooms;
    }

    private static SortedDictionary<string, string[]> ProjectRooms()
    {
        var rooms = new SortedDictionary<string, string[]>(StringComparer.Ordinal);
        foreach (string project in Directory.EnumerateFiles(Repository.Combine("src"), "*.csproj", SearchOption.AllDirectories))
        {
            rooms.Add(
                Path.GetFileNameWithoutExtension(project),
                [.. XDocument.Load(project).Descendants("ProjectReference")
                    .Select(static r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value))
                    .Order(StringComparer.Ordinal)]);
        }
        return rooms;
    }

    [GeneratedRegex(@"\bEtcd\.(Proxy|Hosting\.V2Proxying)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex ProxyNamespace();

    [GeneratedRegex(@"^\| (?<room>Etcd\.[\w.]+) \|[^|]*\| (?<uses>[^|]*) \|$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex TableRow();
}
