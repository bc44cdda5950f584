using System.Globalization;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation;

/// <summary>The command line.</summary>
internal sealed record Arguments
{
    private const string Help = """
        ./dev sim cluster --minutes N   runs seeds for so long and reports
        ./dev sim --seeds N             runs so many seeds
        ./dev sim --seed S              runs one seed
          --first S                     seed to begin with (default: from the clock)
          --step N                      every Nth seed
          --everything                  only the seeds that have every feature on at once
          --users                       only the seeds with users and roles
          --pods                        StatefulSets, which are also copied, restored and recovered
          --members N  --clients N  --seconds N   size of a run
          --faults 1,5,7 | none         only these faults of the seed's plan
          --bug NAME                    with a planted bug
          --trace FILE                  writes every event of one seed
          --times N                     repeats one seed until a run fails or differs from the first
          --first-only                  stops at the first failing seed
          --no-shrink                   leaves failing runs as they are
        """;

    public ulong? Seed { get; init; }

    public ulong FirstSeed { get; init; } = (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds() * 100_000;

    public ulong Step { get; init; } = 1;

    public bool WantsEverything { get; init; }

    public bool WantsUsers { get; init; }

    public bool RunsPods { get; init; }

    public double Minutes { get; init; } = 1;

    public ulong? Seeds { get; init; }

    public int Times { get; init; } = 1;

    public int? Members { get; init; }

    public int Clients { get; init; } = RunPlan.DefaultClients;

    public TimeSpan Load { get; init; } = RunPlan.DefaultLoad;

    public int[]? Faults { get; init; }

    public PlantedBug Bug { get; init; }

    public string? TraceFile { get; init; }

    public bool Shrinks { get; init; } = true;

    public bool StopsAtFirst { get; init; }

    /// <summary>Null if the arguments are wrong; the reason is printed.</summary>
    public static Arguments? Parse(string[] words, TextWriter error)
    {
        var parsed = new Arguments();
        try
        {
            for (int i = 0; i < words.Length; i++)
            {
                parsed = words[i] switch
                {
                    "--minutes" => parsed with { Minutes = double.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--seeds" => parsed with { Seeds = ulong.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--seed" => parsed with { Seed = ulong.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--first" => parsed with { FirstSeed = ulong.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--step" => parsed with { Step = Math.Max(ulong.Parse(words[++i], CultureInfo.InvariantCulture), 1) },
                    "--everything" => parsed with { WantsEverything = true },
                    "--users" => parsed with { WantsUsers = true },
                    "--pods" => parsed with { RunsPods = true },
                    "--members" => parsed with { Members = int.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--clients" => parsed with { Clients = int.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--seconds" => parsed with { Load = TimeSpan.FromSeconds(int.Parse(words[++i], CultureInfo.InvariantCulture)) },
                    "--faults" => parsed with { Faults = words[++i] == "none" ? [] : [.. words[i].Split(',').Select(static n => int.Parse(n, CultureInfo.InvariantCulture))] },
                    "--bug" => parsed with { Bug = Enum.Parse<PlantedBug>(words[++i]) },
                    "--trace" => parsed with { TraceFile = words[++i] },
                    "--times" => parsed with { Times = int.Parse(words[++i], CultureInfo.InvariantCulture) },
                    "--first-only" => parsed with { StopsAtFirst = true },
                    "--no-shrink" => parsed with { Shrinks = false },
                    _ => throw new FormatException($"unknown word {words[i]}"),
                };
            }
            return parsed;
        }
        catch (Exception exception) when (exception is FormatException or IndexOutOfRangeException or ArgumentException or OverflowException)
        {
            error.WriteLine($"{exception.Message}\n{Help}");
            return null;
        }
    }

    /// <summary>Without end.</summary>
    public IEnumerable<RunPlan> Plans() =>
        Candidates().Select(PlanFor).Where(plan => (!WantsEverything || plan.HasEverything) && (!WantsUsers || plan.ChangesUsers));

    public bool Goes(ulong done, TimeSpan elapsed) => Seeds is { } count ? done < count : elapsed < TimeSpan.FromMinutes(Minutes);

    public RunPlan PlanFor(ulong seed)
    {
        var plan = RunPlan.For(seed, Members, Clients, Load, Bug);
        return Faults is { } only ? plan with { Faults = [.. plan.Faults.Where(fault => only.Contains(fault.Number))] } : plan;
    }

    private IEnumerable<ulong> Candidates()
    {
        for (ulong seed = FirstSeed; ; seed += Step)
            yield return seed;
    }
}
