namespace Etcd.Server.Boot;

/// <summary>All that <see cref="StartPlan"/> decides by: the settings, what <see cref="StartSurvey"/> has found, and what this start has
/// tried.</summary>
internal sealed record StartFacts
{
    public bool JoinsExisting { get; init; }

    public bool ForcesNewCluster { get; init; }

    public bool RepairsItself { get; init; }

    public LogState Log { get; init; }

    /// <summary>The database has applied entries, or the record of a managed member says that it has served.</summary>
    public bool HasRun { get; init; }

    public DamageKind Damage { get; init; }

    /// <summary>There is a database, and its checksums are in use.</summary>
    public bool HasChecksums { get; init; }

    /// <summary>It is the only member, or is about to be. Known only where there is damage.</summary>
    public bool IsAlone { get; init; }

    public PeerHelp Peers { get; init; }

    public bool HasFetched { get; init; }

    public bool HasPostponed { get; init; }

    public bool HasCorrected { get; init; }

    public bool HasQuarantined { get; init; }

    /// <summary>A disk that damages a fetched database gets no second one.</summary>
    public bool MayFetch => RepairsItself && !IsAlone && !HasFetched;
}

internal enum LogState
{
    Present,

    Missing,

    /// <summary>It is in the data directory, and <c>--wal-dir</c> names another folder.</summary>
    Elsewhere,

    /// <summary>A leader has shown that it lacks entries which this member has acknowledged.</summary>
    Short,
}

internal enum DamageKind
{
    None,

    /// <summary>The member wants another one's state, and may be able to run without it.</summary>
    Suspected,

    /// <summary>The member cannot run on these files.</summary>
    Certain,
}

/// <summary>When the other members could give a database, by their last responses.</summary>
internal enum PeerHelp
{
    NotAsked,

    /// <summary>They may only need a moment to elect a leader and to miss this member.</summary>
    Soon,

    /// <summary>That moment has passed.</summary>
    Later,

    Never,
}
