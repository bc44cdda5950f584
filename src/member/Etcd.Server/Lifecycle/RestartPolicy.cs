namespace Etcd.Server.Lifecycle;

/// <summary>Decides what follows a run of a member (docs/internals/start.md#starting-again).</summary>
internal sealed class RestartPolicy(TimeProvider clock)
{
    /// <summary>A disk that damages every new database needs an operator, who hears of an exit.</summary>
    private const int MostRepairsInAnHour = 5;

    private readonly List<long> _repairs = [];
    private NextRun _last;

    /// <param name="canRejoin">The deployment can get the member a new id after this outcome.</param>
    public NextRun Decide(RunOutcome outcome, bool canRejoin) => _last =
        outcome.End == RunEnd.Damaged && MayRepair() ? NextRun.Repair
        : canRejoin && (_last != NextRun.Rejoin || outcome.HasServed) ? NextRun.Rejoin
        : NextRun.None;

    private bool MayRepair()
    {
        _repairs.RemoveAll(repair => clock.GetElapsedTime(repair) > TimeSpan.FromHours(1));
        _repairs.Add(clock.GetTimestamp());
        return _repairs.Count <= MostRepairsInAnHour;
    }
}

internal enum NextRun
{
    None,

    /// <summary>Start again under the same id.</summary>
    Repair,

    /// <summary>Start again under a new id.</summary>
    Rejoin,
}
