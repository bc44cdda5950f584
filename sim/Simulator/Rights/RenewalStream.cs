using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Rights;

/// <summary>One LeaseKeepAlive call with several requests. Each is judged as a call of its own, from its arrival to its response.</summary>
internal sealed class RenewalStream(World world, ApiClient client, SimMember machine, Login who)
{
    private readonly SimProcess? _server = machine.Process;
    private readonly Server.Member? _member = machine.Ports is { IsClientPortOpen: true } ? machine.Running : null;
    private readonly Queue<(OpenCall Call, LeaseKeepAliveRequest Request)> _waiting = new();

    private bool IsServed => _member is not null && machine.Running == _member && !_server!.IsDead;

    public void Start(LeaseKeepAliveRequest request) => _server?.After(world.ClientNetwork.Latency(), "renewals", () =>
    {
        if (IsServed)
            _ = ServeAsync(request);
    });

    private async Task ServeAsync(LeaseKeepAliveRequest request)
    {
        try
        {
            using SimCall call = client.Open(machine, "Lease/LeaseKeepAlive", who, Deliver);
            _server!.After(ApiClient.Patience, "renewals end", () => call.Abort(CallStatus.Canceled));
            Send(call, request, left: client.Chance.Between(1, 8));
            GrpcStatus status = await call.RunAsync();
            // The first request without a response has ended the stream.
            if (IsServed && !status.IsOk && _waiting.TryDequeue(out var first))
                world.Rights.End(first.Call, first.Request, response: null, new EtcdError(status.Code, status.Message));
            while (_waiting.TryDequeue(out var unread))
                unread.Call.Use.End(isAccepted: false);
        }
        catch (Exception failure) when (IsServed && !machine.Drive.HasFailed)
        {
            world.Findings.Add("call failed", $"{machine.Name}: {failure}");
        }
    }

    private void Send(SimCall call, LeaseKeepAliveRequest request, int left)
    {
        if (call.HasEnded || !IsServed || world.LoadIsOver)
            return;
        _waiting.Enqueue((world.Rights.Begin(machine, who), request));
        if (left > 0)
            _server!.After(client.Chance.Milliseconds(1, 1000), "renewal", () => Send(call, request, left - 1));
        call.Send(request);
    }

    private void Deliver(ReadOnlyMemory<byte> message)
    {
        (OpenCall call, LeaseKeepAliveRequest request) = _waiting.Dequeue();
        if (IsServed)
            world.Rights.End(call, request, LeaseKeepAliveResponse.Parser.ParseFrom(message.Span), error: null);
    }
}
