namespace Etcd.Server.Choosing;

/// <summary>What a leader notices by itself, at no cost.</summary>
/// <param name="Silent">Members that do not respond to heartbeats.</param>
/// <param name="Slowness">0 while its disk, its CPU and its commits are quick, and one more for each doubling of the delay.</param>
internal readonly record struct Symptoms(ulong Term, int Silent, int Slowness);

/// <summary>When the leader surveys the members: at once after a new symptom, then ever more seldom. A quiet cluster pays for one survey
/// a minute. Not thread-safe.</summary>
internal sealed class SurveyPace(TimeProvider clock)
{
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(1);

    private Symptoms _known;
    private TimeSpan _pause;
    private long _surveyedAt;

    /// <summary>Whether to survey now. If so, the next pause is twice as long.</summary>
    public bool TryBegin(Symptoms symptoms)
    {
        bool isNew = symptoms.Term != _known.Term || symptoms.Silent != _known.Silent || symptoms.Slowness > _known.Slowness;
        if (!isNew && clock.GetElapsedTime(_surveyedAt) < _pause)
            return false;
        (_known, _surveyedAt) = (symptoms, clock.GetTimestamp());
        _pause =
            isNew ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Clamp(2 * _pause.Ticks, LeaderChoice.Interval.Ticks, s_longestPause.Ticks));
        return true;
    }

    /// <summary>The next survey comes within that time.</summary>
    public void RepeatWithin(TimeSpan time) => _pause = time < _pause ? time : _pause;
}
