using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Rights;

/// <summary>Follows the watches on one user's stream. Each request gets <c>created</c>, in order and before anything else of its watch.
/// Each event needs the right, each cancellation a cause, and progress all earlier events.</summary>
internal sealed class JudgedWatches(World world, SimMember machine, Login who)
{
    private const long WholeStream = -1;

    private readonly List<OpenCall> _calls = [];
    private readonly Queue<Watch> _asked = new();
    private readonly Dictionary<long, Watch> _running = [];
    private readonly HashSet<long> _canceledByClient = [];

    /// <summary>A request reaches the member.</summary>
    public void Asked(WatchRequest request)
    {
        if (request.CancelRequest is { } cancel)
            _canceledByClient.Add(cancel.WatchId);
        if (request.CreateRequest is not { } create)
            return;
        _calls.Add(world.Rights.Begin(machine, who));
        _asked.Enqueue(new Watch(_calls[^1], create));
    }

    /// <param name="since">The member's index before it has checked this response.</param>
    public void Sent(WatchResponse response, int since)
    {
        if (response.Created)
            Created(response);
        else if (response is { WatchId: WholeStream, Canceled: false })
            Progressed(response);
        else if (!_running.TryGetValue(response.WatchId, out Watch? watch))
            Fail("watch: no created response", response);
        else if (response.Canceled)
            Canceled(watch, response);
        else
            Showed(watch, response, since);
    }

    public void Ended() => _calls.ForEach(static call => call.Use.End(isAccepted: false));

    private void Created(WatchResponse response)
    {
        if (!_asked.TryDequeue(out Watch? watch))
        {
            Fail("watch: created without a request", response);
            return;
        }
        EtcdError? denial = AccessJudge.FindDenial(response.CancelReason);
        Check(watch, since: 0, (states, login) => AccessJudge.JudgeCall(states, login, watch.Request, response, denial));
        // A member that is preempted in an entry may be one state ahead of the model.
        int states = world.States.Model.Count - watch.Call.Applied + (world.Plan.Preempts ? 1 : 0);
        watch.Next = watch.Request.StartRevision > 0 ? watch.Request.StartRevision : response.Header.Revision + 1;
        if (!response.Canceled && !_running.TryAdd(response.WatchId, watch with { StatesUntilCreated = states }))
            Fail("watch: id in use", response);
    }

    private void Showed(Watch watch, WatchResponse response, int since)
    {
        watch.Next = response.Events is [.., var last] ? last.Kv.ModRevision + 1 : watch.Next;
        Check(watch, since, (states, login) => StreamJudge.JudgeEvents(states, login, watch.Request, response));
    }

    /// <summary>A client resumes after this revision, also a watch that is about to be canceled.</summary>
    private void Progressed(WatchResponse response)
    {
        KeyValue[] keys = world.States.Model[^1].At(response.Header.Revision) ?? [];
        foreach ((_, Watch watch) in _running.Where(each => !_canceledByClient.Contains(each.Key)))
        {
            if (keys[Ranges.Find(keys, watch.Request.Key, watch.Request.RangeEnd)].Any(pair => pair.ModRevision >= watch.Next))
                Fail("watch: progress ahead of events", response);
        }
    }

    private void Canceled(Watch watch, WatchResponse response)
    {
        watch.Next = long.MaxValue;
        // Such a watch keeps its id until the client cancels it.
        if (response.CompactRevision > 0 || response.CancelReason == EtcdError.DatabaseDamaged.Message)
            return;
        _running.Remove(response.WatchId);
        if (AccessJudge.FindDenial(response.CancelReason) is not null)
        {
            // Only what the member has applied can be a cause.
            ulong known = machine.Running!.Auth.Current.Revision;
            Check(watch, since: 0, (states, login) => StreamJudge.JudgeCancellation(
                [.. states.TakeWhile(state => state.Access.Revision <= known)], watch.StatesUntilCreated, login, watch.Request, response));
        }
        else if (response.CancelReason.Length > 0 || !_canceledByClient.Contains(response.WatchId))
        {
            Fail("watch: cancelled without need", response);
        }
    }

    private void Check(Watch watch, int since, Func<Moment[], Login, string?> judge)
    {
        Login login = watch.Call.WhoNow;
        world.Rights.Check(watch.Call, Math.Max(since, watch.Call.Applied), states => judge(states, login));
    }

    private void Fail(string check, WatchResponse response) => world.Findings.Add(check, $"{machine.Name} sends {who} {response}");

    private sealed record Watch(OpenCall Call, WatchCreateRequest Request, int StatesUntilCreated = 0)
    {
        /// <summary>The first revision whose events have not been sent.</summary>
        public long Next { get; set; }
    }
}
