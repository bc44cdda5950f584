namespace Etcd.Server.Boot;

/// <summary>Chooses the next step of a start. It is a pure function, and the first matching row wins (docs/internals/start.md).</summary>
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
    /// <summary>Bootstrap a new cluster with the members from <c>--initial-cluster</c> or from discovery.</summary>
    Found,

    /// <summary>Start without data, as a member that a running cluster has added.</summary>
    Join,

    /// <summary>Open the log and the database.</summary>
    Restart,

    /// <summary>Replace the database with a copy that a quorum of the other members confirms.</summary>
    FetchDatabase,

    /// <summary>Pause, then ask the other members for a database again.</summary>
    Wait,

    /// <summary>Try the files as they are, since no other member can help at present.</summary>
    PostponeRepair,

    CorrectBits,

    /// <summary>Keep the damaged records from clients, and serve the rest.</summary>
    Quarantine,

    /// <summary>Never run under this member id again, because its log is lost: see <see cref="LostLogException"/>.</summary>
    Replace,

    RejectMisplacedLog,

    RejectDamage,
}
