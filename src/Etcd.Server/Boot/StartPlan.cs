namespace Etcd.Server.Boot;

/// <summary>The decision of a start, as a pure function: the first row that fits gives the next step (docs/internals/start.md).</summary>
internal static class StartPlan
{
    public static StartStep Decide(StartFacts facts) => facts switch
    {
        { Log: LogState.Elsewhere } => StartStep.RejectMisplacedLog,
        { Log: LogState.Missing, HasRun: true } or { Log: LogState.Short, ForcesNewCluster: false } => StartStep.Replace,
        { Log: LogState.Missing, JoinsExisting: true } => StartStep.Join,
        { Log: LogState.Missing } => StartStep.Found,
        { Damage: DamageKind.None } or { Damage: DamageKind.Suspected, HasPostponed: true } => StartStep.Restart,
        { MayFetch: true, Peers: PeerHelp.NotAsked } => StartStep.FetchDatabase,
        { MayFetch: true, Peers: PeerHelp.Soon } => StartStep.Wait,
        { Damage: DamageKind.Suspected } => StartStep.PostponeRepair,
        { HasChecksums: true, RepairsItself: true, HasCorrected: false } => StartStep.CorrectBits,
        { HasChecksums: true, IsAlone: true, HasQuarantined: false } => StartStep.Quarantine,
        { MayFetch: true, Peers: PeerHelp.Later } => StartStep.Wait,
        _ => StartStep.RejectDamage,
    };
}

internal enum StartStep
{
    /// <summary>Begin a cluster with the members of <c>--initial-cluster</c> or of discovery.</summary>
    Found,

    /// <summary>Begin empty, as a member that a running cluster has added.</summary>
    Join,

    /// <summary>Open the log and the database.</summary>
    Restart,

    /// <summary>Replace the database by one that a quorum of the others confirms.</summary>
    FetchDatabase,

    /// <summary>Pause, then ask the others again.</summary>
    Wait,

    /// <summary>Try the files as they are, since no other member can help at present.</summary>
    PostponeRepair,

    CorrectBits,

    /// <summary>Keep the damaged records from clients, and serve the rest.</summary>
    Quarantine,

    /// <summary>Never run under this id again: see <see cref="LostLogException"/>.</summary>
    Replace,

    RejectMisplacedLog,

    RejectDamage,
}
