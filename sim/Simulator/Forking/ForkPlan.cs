using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Forking;

/// <summary>How the second site's cluster is made.</summary>
internal enum ForkKind
{
    /// <summary>By <c>etcd init --from</c> the archive.</summary>
    Restored,

    /// <summary>By <c>etcdutl restore</c> of the archive, over one of the first site's members.</summary>
    RestoredInPlace,

    /// <summary>By a restore of a database file, with the archive in its settings.</summary>
    FromSnapshot,

    /// <summary>From one of the first site's members, by <c>etcdutl recover</c>.</summary>
    Recovered,

    /// <summary>From one of the first site's members, with <c>--force-new-cluster</c>.</summary>
    Forced,

    /// <summary>From a copied data directory, with <c>--archive-take-over</c>.</summary>
    TakenOver,

    /// <summary>From a copied data directory, as a drill.</summary>
    Copied,
}

/// <summary>What happens in a <see cref="ForkRun"/>.</summary>
/// <param name="AwaySeconds">From the second site's start to the first one's return. A new timeline begins after 30 s, and the retention
/// has deleted the old one after about 100 s.</param>
internal sealed record ForkPlan(ulong Seed, ForkKind Kind, int AwaySeconds)
{
    /// <summary>The first site only loses the archive, and not its power.</summary>
    public bool KeepsRunning { get; init; }

    /// <summary>The restore or recovery gets <c>--no-fence</c>.</summary>
    public bool SparesFirst { get; init; }

    public bool IsFenced => Kind <= ForkKind.Recovered && !SparesFirst;

    public bool IsIdle { get; init; }

    public bool Encrypts { get; init; }

    /// <summary>The operator ends the fork by stopping the second site.</summary>
    public bool FirstStays { get; init; }

    /// <summary>How far the second site's clock is ahead.</summary>
    public TimeSpan Skew { get; init; }

    public static ForkPlan Draw(ulong seed)
    {
        var chance = SimRandom.For(seed, "fork");
        ForkKind kind = chance.Pick(Enum.GetValues<ForkKind>());
        return new ForkPlan(seed, kind, chance.Chance(2000) ? 120 : chance.Between(0, 50))
        {
            KeepsRunning = chance.Chance(5000),
            IsIdle = chance.Chance(5000),
            Encrypts = chance.Chance(5000),
            FirstStays = chance.Chance(5000),
            Skew = TimeSpan.FromDays(chance.Pick([-400, 0, 400])),
            SparesFirst = chance.Chance(3000),
        };
    }
}
