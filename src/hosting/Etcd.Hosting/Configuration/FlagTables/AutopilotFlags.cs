using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Changes of membership that a leader makes by itself.</summary>
internal static class AutopilotFlags
{
    private const string Clustering = FlagSections.Clustering;

    /// <summary>An election, or the restart of a member, must not look like its death.</summary>
    private const int FewestElectionTimeouts = 10;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Bool("auto-promote-learners", Clustering, false,
            "As the leader, promote every learner that has been healthy for 5 seconds. Give all members the same value.",
            static (o, v) => o.Member.Autopilot.PromotesLearners = v) with { Since = Setting.OnlyHere },
        Duration("auto-remove-dead-members-after", Clustering, "0s",
            "As the leader, remove a member that has not responded for so long, but never below three voters (0 is off).",
            static (o, v) => o.Member.Autopilot.RemovesDeadAfter = v) with { Since = Setting.OnlyHere },
        List("standby-learners", Clustering, "",
            "Names of learners that are never promoted or removed automatically. Give all members the same value.",
            static (o, v) => o.Member.Autopilot.StandbyLearners = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options)
    {
        TimeSpan after = options.Member.Autopilot.RemovesDeadAfter, least = FewestElectionTimeouts * options.Member.ElectionTimeout;
        return after == TimeSpan.Zero || after >= least
            ? null
            : $"--auto-remove-dead-members-after must be 0 or at least {FewestElectionTimeouts} election timeouts ({least.TotalSeconds}s); "
                + "choose a time that is longer than a reboot, such as 1h";
    }
}
