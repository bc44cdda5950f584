using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Rights;

/// <summary>Knows when time or a restart has ended a token. Each start of a member keeps simple tokens of its own, from the logins that it
/// has applied, and forgets those that it has not seen for their time. A signed token ends by the time of day.</summary>
internal sealed class TokenLives
{
    public static readonly TimeSpan SignedLife = TimeSpan.FromSeconds(12);

    private readonly Dictionary<(SimProcess Start, string Letters), SimpleLife> _simple = [];
    private readonly Dictionary<string, (DateTimeOffset Earliest, DateTimeOffset Latest)> _signedEnds = [];

    /// <param name="letters">The random half of the token.</param>
    /// <param name="began">The earliest time at which the member may have made the token.</param>
    public void Applied(SimMember machine, string letters, long began)
    {
        SimpleLife life = LifeOf(machine, letters);
        (life.SurelyUsed, life.PerhapsUsed) = (began, machine.Clock!.GetTimestamp());
    }

    /// <summary>A snapshot may stand for changes that have ended any token.</summary>
    public void SkippedEntries(SimMember machine)
    {
        foreach (SimpleLife life in _simple.Where(each => each.Key.Start == machine.Process).Select(static each => each.Value))
            life.SurelyUsed = null;
    }

    /// <summary>The end of a signed token is cut to whole seconds.</summary>
    public void Issued(string token, TokenUse login) =>
        _signedEnds[token] = (login.Times.Earliest + SignedLife - TimeSpan.FromSeconds(1), login.Times.Latest + SignedLife);

    public TokenUse Begin(SimMember machine, Login who) => new(
        machine,
        who.Proof == Proof.SimpleToken ? LifeOf(machine, who.Token!.Split('.')[0]) : null,
        who.Proof == Proof.SignedToken && _signedEnds.TryGetValue(who.Token!, out var end) ? end : null);

    private SimpleLife LifeOf(SimMember machine, string letters) =>
        _simple.TryGetValue((machine.Process!, letters), out SimpleLife? life) ? life : _simple[(machine.Process!, letters)] = new();
}

/// <summary>When a member has last seen a simple token, as timestamps of its clock. Null if it has not applied the login.</summary>
internal sealed class SimpleLife
{
    public long? SurelyUsed { get; set; }

    public long? PerhapsUsed { get; set; }

    public int OpenCalls { get; set; }
}

/// <summary>One call's use of a token.</summary>
internal sealed class TokenUse
{
    private readonly TimeProvider _clock;
    private readonly TimeSpan _idleLimit;
    private readonly SimpleLife? _simple;
    private readonly (DateTimeOffset Earliest, DateTimeOffset Latest)? _signedEnd;
    private readonly long _began;
    private readonly long? _surelyUsed;
    private readonly DateTimeOffset _beganAt;
    private readonly bool _hadExpired;

    public TokenUse(SimMember machine, SimpleLife? simple, (DateTimeOffset, DateTimeOffset)? signedEnd)
    {
        (_clock, _idleLimit, _simple, _signedEnd) = (machine.Clock!, machine.StartOptions!.TokenTtl, simple, signedEnd);
        (_began, _beganAt, _surelyUsed) = (_clock.GetTimestamp(), _clock.GetUtcNow(), simple?.SurelyUsed);
        _hadExpired = simple is { OpenCalls: 0, PerhapsUsed: { } last } && _clock.GetElapsedTime(last) > _idleLimit;
        simple?.OpenCalls += 1;
    }

    /// <summary>The member's times of day at the start of the call and now. Its clock may have been set back.</summary>
    public (DateTimeOffset Earliest, DateTimeOffset Latest) Times =>
        _clock.GetUtcNow() is var now && now < _beganAt ? (now, _beganAt) : (_beganAt, now);

    /// <summary>Whether the token has been alive from the start of the call until now.</summary>
    public Verdict Judge() => (_simple, _signedEnd) switch
    {
        (not null, _) when _hadExpired => Verdict.Denied,
        (not null, _) => _surelyUsed is { } used && _simple.SurelyUsed is not null && _clock.GetElapsedTime(used) < _idleLimit
            ? Verdict.Allowed
            : Verdict.Either,
        (_, { } end) => Times.Earliest >= end.Latest ? Verdict.Denied : Times.Latest < end.Earliest ? Verdict.Allowed : Verdict.Either,
        _ => Verdict.Allowed,
    };

    public Verdict End(bool isAccepted)
    {
        Verdict verdict = Judge();
        if (_simple is null)
            return verdict;
        _simple.OpenCalls--;
        if (!_hadExpired && _simple.PerhapsUsed is not null)
            _simple.PerhapsUsed = _clock.GetTimestamp();
        if (isAccepted && _simple.SurelyUsed is { } used)
            _simple.SurelyUsed = Math.Max(used, _began);
        return verdict;
    }
}
