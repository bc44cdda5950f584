using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Clients;

/// <summary>One Watch call. Messages take their time in both directions, and keep their order.</summary>
internal sealed class WatchConnection(World world, ApiClient client, SimMember machine, Action<WatchResponse> receive)
{
    private readonly SimProcess? _server = machine.Process;
    private readonly Server.Member? _member = machine.Ports is { IsClientPortOpen: true } ? machine.Running : null;
    private readonly Queue<WatchRequest> _requests = new();
    private TimeSpan _lastRequest, _lastResponse;
    private SimCall? _call;
    private JudgedWatches? _judged;
    private bool _isClosed;

    public SimMember Machine => machine;

    /// <summary>The responses to any caller but root go to <see cref="JudgedWatches"/>.</summary>
    public Login Who { get; init; } = Login.Root;

    /// <summary>A client also leaves a member that was removed, which may never learn of that.</summary>
    public bool IsOpen => !_isClosed && IsServed && _call is not { HasEnded: true } && machine.IsWanted;

    private bool IsServed => _member is not null && machine.Running == _member && !_server!.IsDead;

    public void Send(WatchRequest request)
    {
        // A paused process takes its turns in any order, so each turn takes the oldest request.
        _requests.Enqueue(request);
        _server?.After(Delay(ref _lastRequest), "watch request", () =>
        {
            if (!IsOpen)
                return;
            bool isFirst = _call is null;
            _call ??= client.Open(machine, "Watch/Watch", Who, Deliver);
            if (isFirst && Who != Login.Root)
                _judged = new JudgedWatches(world, machine, Who);
            _judged?.Asked(_requests.Peek());
            Note(_requests.Peek());
            _call.Send(_requests.Dequeue());
            if (isFirst)
                _ = ServeAsync(_call);
        });
    }

    public void Close()
    {
        _isClosed = true;
        _server?.After(Delay(ref _lastRequest), "watch ends", () => _call?.Abort(CallStatus.Canceled));
    }

    private async Task ServeAsync(SimCall call)
    {
        try
        {
            using (call)
                await call.RunAsync();
            _judged?.Ended();
        }
        catch (Exception failure) when (IsServed && !machine.Drive.HasFailed)
        {
            world.Findings.Add("call failed", $"{machine.Name}: {failure}");
        }
    }

    private void Deliver(ReadOnlyMemory<byte> message)
    {
        if (!IsServed)
            return;
        WatchResponse response = WatchResponse.Parser.ParseFrom(message.Span);
        Note(response);
        _judged?.Sent(response, _call!.MessageSince);
        client.Process.After(Delay(ref _lastResponse), "watch response", () =>
        {
            if (!_isClosed)
                receive(response);
        });
    }

    private void Note(object message)
    {
        if (world.Scheduler.Trace.HasText)
            world.Note(_server!, $"{client.Process.Name}: {message}");
    }

    private TimeSpan Delay(ref TimeSpan lastArrival)
    {
        lastArrival = new TimeSpan(Math.Max((world.Scheduler.Now + world.ClientNetwork.Latency()).Ticks, lastArrival.Ticks + 1));
        return lastArrival - world.Scheduler.Now;
    }
}
