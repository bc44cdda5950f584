using Etcd.Server.Loop;

namespace Etcd.Server.Choosing;

/// <summary>How long a leader stays before the rule may move it. That time doubles with each change of leader in the last hour, so
/// sickness that comes and goes cannot make the leadership flap. Thread-safe.</summary>
/// <remarks>Every member sees every change, so the members agree on the count without telling each other.</remarks>
internal sealed class LeaderTenure
{
    private const int MostDoublings = 10, MostUrgentDoublings = 4, PriorityFactor = 10;

    private static readonly TimeSpan s_least = TimeSpan.FromSeconds(1), s_memory = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_operatorsChoice = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Queue<long> _changes = new();
    private readonly RaftView _view;
    private readonly TimeProvider _clock;
    private long _since;

    public LeaderTenure(RaftView view, TimeProvider clock)
    {
        (_view, _clock, _since) = (view, clock, clock.GetTimestamp());
        view.LeaderReplaced += NoteChange;
    }

    /// <summary>The leader has changed, or an attempt to change it has failed.</summary>
    public void NoteChange()
    {
        lock (_lock)
        {
            _changes.Enqueue(_since = _clock.GetTimestamp());
            if (_changes.Count > MostDoublings)
                _changes.Dequeue();
        }
    }

    /// <summary>Finds how much longer this leader stays; zero or less if it may go.</summary>
    /// <param name="isUrgent">Requests fail or soon will: a member is cut off, or the leader's disk hangs.</param>
    public TimeSpan FindTimeLeft(Advantage advantage, bool isUrgent)
    {
        lock (_lock)
        {
            TimeSpan led = _clock.GetElapsedTime(Math.Max(_since, _view.LeaderElectedAt)), tenure = FindTenure(advantage, isUrgent);
            return (!isUrgent && _view.IsOperatorsChoice && s_operatorsChoice > tenure ? s_operatorsChoice : tenure) - led;
        }
    }

    /// <summary>Finds the whole time for which a leader stays.</summary>
    public TimeSpan FindTenure(Advantage advantage, bool isUrgent)
    {
        lock (_lock)
        {
            int changes = _changes.Count(at => _clock.GetElapsedTime(at) < s_memory);
            int factor = (advantage == Advantage.Priority ? PriorityFactor : 1) << changes;
            return s_least * Math.Min(factor, 1 << (isUrgent ? MostUrgentDoublings : MostDoublings));
        }
    }
}
