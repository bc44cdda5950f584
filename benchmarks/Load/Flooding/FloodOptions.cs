using System.Globalization;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>The arguments of <c>benchmarks/Load/floods</c>.</summary>
internal sealed class FloodOptions
{
    public const string Usage = """
        usage: benchmarks/Load/floods [OPTION …] [FLOOD[+FLOOD] …] [-- SERVER-FLAG …]

        Each FLOOD, or pair of them, runs against new members. Without names, all floods run.

          --server PATH         the server (default: the variable OURS, else out/bin/etcd)
          --members 1|3         size of the cluster (1)
          --at leader|follower  the member that gets the floods (leader)
          --seconds N           length of each run (10)
          --memory-limit MB     of each member, at scale 1 (256)
          --scale N             N times the memory and N times the load (1)
          --patience SECONDS    the longest that an ordinary client may go unserved (10)
          --pairs N|all         pair each flood with the N that follow it in the list
          --list                print the names of the floods
        """;

    private int _megabytes = 256;

    public string Server { get; private set; } = Environment.GetEnvironmentVariable("OURS") is { Length: > 0 } ours ? ours : "out/bin/etcd";

    public string[] ServerFlags { get; private set; } = [];

    public int Members { get; private set; } = 1;

    public bool IsAtFollower { get; private set; }

    public TimeSpan Length { get; private set; } = TimeSpan.FromSeconds(10);

    public TimeSpan Patience { get; private set; } = TimeSpan.FromSeconds(10);

    public int Scale { get; private set; } = 1;

    public long MemoryBytes => (long)_megabytes * Scale << 20;

    /// <summary>The floods of each run.</summary>
    public IReadOnlyList<FloodKind[]> Runs { get; private set; } = [];

    /// <exception cref="FormatException">The message says which argument is wrong.</exception>
    public static FloodOptions Parse(string[] arguments)
    {
        var options = new FloodOptions();
        List<FloodKind[]> runs = [];
        int partners = 0;
        for (string[] rest = arguments; rest.Length > 0; rest = rest[(rest[0].StartsWith('-') ? 2 : 1)..])
        {
            if (rest[0] == "--")
            {
                options.ServerFlags = rest[1..];
                break;
            }
            switch (rest)
            {
                case ["--server", var path, ..]: options.Server = path; break;
                case ["--members", "1" or "3", ..]: options.Members = Positive(rest); break;
                case ["--at", "leader" or "follower", ..]: options.IsAtFollower = rest[1] == "follower"; break;
                case ["--seconds", _, ..]: options.Length = TimeSpan.FromSeconds(Positive(rest)); break;
                case ["--memory-limit", _, ..]: options._megabytes = Positive(rest); break;
                case ["--patience", _, ..]: options.Patience = TimeSpan.FromSeconds(Positive(rest)); break;
                case ["--scale", _, ..]: options.Scale = Positive(rest); break;
                case ["--pairs", var count, ..]: partners = count == "all" ? int.MaxValue : Positive(rest); break;
                case [['-', ..], ..]: throw new FormatException($"unknown option or value: {string.Join(' ', rest.Take(2))}");
                default: runs.Add([.. rest[0].Split('+').Select(Find)]); break;
            }
        }
        if (options is { IsAtFollower: true, Members: 1 })
            throw new FormatException("--at follower needs --members 3");
        if (runs.Count == 0)
            runs.AddRange(Floods.Kinds.Select(static kind => new[] { kind }));
        options.Runs = partners == 0 ? runs : Pairs([.. runs.SelectMany(static run => run).Distinct()], partners);
        return options.Runs.Count > 0 ? options : throw new FormatException("--pairs needs at least two floods");
    }

    /// <summary>The list is a ring, and no pair comes twice.</summary>
    private static List<FloodKind[]> Pairs(FloodKind[] kinds, int partners) =>
    [
        .. from distance in Enumerable.Range(1, Math.Min(partners, kinds.Length / 2))
           from first in Enumerable.Range(0, 2 * distance == kinds.Length ? distance : kinds.Length)
           select new[] { kinds[first], kinds[(first + distance) % kinds.Length] },
    ];

    private static FloodKind Find(string name) =>
        Floods.Kinds.FirstOrDefault(kind => kind.Name == name) ?? throw new FormatException($"no flood is called {name}; see --list");

    private static int Positive(string[] option) =>
        int.TryParse(option[1], CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
            : throw new FormatException($"{option[0]} takes a positive number, not {option[1]}");
}
