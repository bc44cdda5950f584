using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Auth;

namespace Etcd.Simulation.Rights;

/// <summary>The administrator and the users of a run. It makes their calls meet in the few moments that chance alone would miss.</summary>
internal sealed class UserLoad
{
    private static readonly TimeSpan s_timeForACall = TimeSpan.FromMilliseconds(5), s_timeForAWrite = TimeSpan.FromMilliseconds(30);

    private readonly World _world;
    private readonly SimRandom _chance;
    private readonly Administrator _administrator;
    private readonly Visitor[] _visitors;
    private readonly SessionUser _sessionUser;

    /// <summary>What each member had before its last change. The user who gets a new password is the most likely to call.</summary>
    private readonly Dictionary<SimMember, AuthView> _unchanged = [];

    public UserLoad(World world)
    {
        (_world, _chance, _administrator) = (world, SimRandom.For(world.Plan.Seed, "users"), new Administrator(world));
        _visitors = [.. RandomRights.Users.Select(user => new Visitor(user, world, _administrator))];
        _sessionUser = new SessionUser(world);
    }

    public void Start()
    {
        _administrator.Start();
        _sessionUser.Start();
        Array.ForEach(_visitors, static visitor => visitor.Start());
    }

    /// <summary>Runs calls between the steps of a change of users, and a change between the check of a read and its data.</summary>
    public void ReachedFailPoint(SimMember machine, string name)
    {
        if (!_world.Plan.Preempts || _world.LoadIsOver || _world.Scheduler.Preempted is not null
            || machine is not { Running.IsReady: true, Process.HeldLocks: 0 })
        {
            return;
        }
        if (name == "authAfterReadCheck")
        {
            if (!_chance.Chance(_world.Rights.Newest.IsOn ? 50 : 500))
                return;
            _administrator.ChangeAt(machine);
            Preemption.Pause(machine.Process, s_timeForAWrite);
        }
        else
        {
            AuthView view = machine.Running.Auth.Current;
            AuthView before = name == "authBeforePublish" ? _unchanged[machine] = view : _unchanged.GetValueOrDefault(machine, view);
            Visitor[] chosen = Array.FindAll(_visitors, visitor =>
                _chance.Chance(before.PasswordHashOf(visitor.User) == view.PasswordHashOf(visitor.User) ? 300 : 7000));
            Array.ForEach(chosen, visitor => visitor.Visit(machine, calls: _chance.Below(3)));
            if (chosen.Length > 0)
                Preemption.Pause(machine.Process, s_timeForACall);
        }
    }

    /// <summary>Each user loses a right or its password while a member is cut off, and has not got it back when that member returns.
    /// </summary>
    public void ChangeWithout(SimMember away, TimeSpan lasts)
    {
        List<SimMember> others = _world.Members.FindAll(other => other != away);
        foreach (string user in others.Count > 0 ? RandomRights.Users : [])
            _administrator.Revoke(user, request: null, lasts, _chance.Pick(others));
    }

    /// <summary>What a member remembers of its callers is from before the snapshot.</summary>
    public void TookSnapshot(SimMember machine)
    {
        _sessionUser.Try(machine);
        if (machine.Running is { } member && _world.Rights.States.ElementAtOrDefault((int)member.AppliedIndex) is { } before
            && before.Revision != member.Auth.Current.Revision)
        {
            _world.Reached.Add("snapshot with other rights");
            Array.ForEach(_visitors, visitor => visitor.Visit(machine, calls: 4));
        }
    }
}
