namespace Etcd.Simulation.Scheduling;

/// <summary>Work that a thread keeps for after its own.</summary>
/// <param name="Owner">The loop or the work item; the same one is kept only once.</param>
/// <param name="HandOver">Gives it to another thread instead.</param>
internal sealed record KeptWork(object Owner, string What, Action Run, Action HandOver);

/// <summary>The rules of production's carrier (docs/adr/0058), for one process: what a turn keeps runs right after it, before any other
/// turn.</summary>
/// <remarks>A turn keeps at most one brief piece of work and one that may block, and runs the brief one first. Only the turns of a socket
/// and of a loop keep work, and only those of a socket the second kind.</remarks>
internal sealed class SimCarrier(SimRandom chance)
{
    /// <summary>Of 10,000 messages, so many find only the last socket thread waiting, which gives them to the pool.</summary>
    private const int LastThreadPer10000 = 1000;

    [ThreadStatic]
    private static SimCarrier? t_open;

    private KeptWork? _brief, _blocking;
    private bool _mayBlock;

    /// <summary>The present turn has read a message from a socket.</summary>
    public void BeginAtSocket()
    {
        if (!chance.Chance(LastThreadPer10000))
            (t_open, _mayBlock) = (this, true);
    }

    /// <summary>The present turn is a loop's own.</summary>
    public void BeginAtLoop() => (t_open, _mayBlock) = (this, false);

    /// <summary>Keeps the work in the place of an earlier one of its kind, which is handed over.</summary>
    public bool TryKeep(KeptWork work, bool isBrief)
    {
        if (t_open != this || !(isBrief || _mayBlock))
            return false;
        ref KeptWork? place = ref isBrief ? ref _brief : ref _blocking;
        (KeptWork? earlier, place) = (place, work);
        if (earlier?.Owner != work.Owner)
            earlier?.HandOver();
        return true;
    }

    /// <returns>Null when nothing is left; the turn then keeps nothing more.</returns>
    public KeptWork? TakeNext()
    {
        KeptWork? next = Take(ref _brief) ?? Take(ref _blocking);
        if (next is null)
            t_open = null;
        return next;
    }

    public void HandOver()
    {
        Take(ref _brief)?.HandOver();
        Take(ref _blocking)?.HandOver();
    }

    /// <summary>Hands over what the present turn keeps, and keeps nothing until the result is disposed.</summary>
    public static Suspension Suspend()
    {
        (SimCarrier? open, t_open) = (t_open, null);
        open?.HandOver();
        return new Suspension(open);
    }

    private static KeptWork? Take(ref KeptWork? place)
    {
        (KeptWork? work, place) = (place, null);
        return work;
    }

    public readonly ref struct Suspension(SimCarrier? open)
    {
        public void Dispose() => t_open = open;
    }
}
