using System.Globalization;

namespace Etcd.RaftChecks;

/// <summary>The command line.</summary>
internal sealed record Arguments(bool Explores, ulong FirstSeed, double Minutes = 1, ulong? Seeds = null, bool IsReplay = false)
{
    private const string Help = """
        ./dev sim raft                  long random schedules of Raft
        ./dev sim explore               every order of a few events in Raft
          --minutes N | --seeds N       how long to run (default: one minute); the first finding ends it
          --first S                     seed to begin with (default: from the clock)
          --seed S                      runs one seed, and prints its steps or its bounds
        """;

    /// <summary>Null if the arguments are wrong; the reason is printed.</summary>
    public static Arguments? Parse(string[] words, TextWriter error)
    {
        try
        {
            if (words is not ["raft" or "explore", .. var options])
                throw new FormatException("the first word is raft or explore");
            var defaults = new Arguments(words[0] == "explore", (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds() * 100_000);
            return options.Chunk(2).Aggregate(defaults, With);
        }
        catch (Exception wrong) when (wrong is FormatException or OverflowException)
        {
            error.WriteLine($"{wrong.Message}\n{Help}");
            return null;
        }
    }

    private static Arguments With(Arguments parsed, string[] option) => option switch
    {
        ["--minutes", var value] => parsed with { Minutes = double.Parse(value, CultureInfo.InvariantCulture) },
        ["--seeds", var value] => parsed with { Seeds = ulong.Parse(value, CultureInfo.InvariantCulture) },
        ["--first", var value] => parsed with { FirstSeed = ulong.Parse(value, CultureInfo.InvariantCulture) },
        ["--seed", var value] => With(parsed, ["--first", value]) with { Seeds = 1, IsReplay = true },
        _ => throw new FormatException($"{option[0]} is unknown, or lacks its value"),
    };
}
