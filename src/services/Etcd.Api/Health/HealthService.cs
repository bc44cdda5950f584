using System.Buffers;
using System.Text;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api.Health;

/// <summary>grpc.health.v1.Health. Its messages have one field each, so they are read and written here.</summary>
internal sealed class HealthService(ServiceHealth health)
{
    private const string Service = "grpc.health.v1.Health";
    private const int ServiceField = 1, StatusField = 1;

    // HealthListResponse: a map from service names to HealthCheckResponses.
    private const int StatusesField = 1, NameField = 1, ResponseField = 2;
    private const int Serving = 1, NotServing = 2, ServiceUnknown = 3;

    public IEnumerable<Rpc> Routes =>
        [Route("Check", CheckAsync), Route("List", ListAsync), Route("Watch", WatchAsync, MethodKind.ServerStreaming)];

    private static Rpc Route(string name, GrpcHandler handler, MethodKind kind = MethodKind.Unary) =>
        new(Service, name, handler, kind) { Right = Rights.Anybody, Cost = Costs.Small, Verb = Verbs.Health, From = Readiness.Starting };

    private ValueTask<GrpcStatus> CheckAsync(ServerCall call)
    {
        if (ServiceOf(call).Length > 0)
            return ValueTask.FromResult(new GrpcStatus(StatusCode.NotFound, "unknown service"));
        Write(call, health.IsServing ? Serving : NotServing);
        return ValueTask.FromResult(GrpcStatus.Ok);
    }

    /// <summary>There is one service: the whole server, whose name is empty.</summary>
    private ValueTask<GrpcStatus> ListAsync(ServerCall call)
    {
        int status = health.IsServing ? Serving : NotServing;
        int responseBytes = WireWriter.OptionalSize(StatusField, status);
        int pairBytes = WireWriter.BytesFieldSize(NameField, 0) + WireWriter.BytesFieldSize(ResponseField, responseBytes);
        int bytes = WireWriter.BytesFieldSize(StatusesField, pairBytes);
        IBufferWriter<byte> output = call.StartMessage(bytes);
        var writer = new WireWriter(output.GetSpan(bytes)[..bytes]);
        writer.WriteLength(StatusesField, pairBytes);
        writer.WriteLength(NameField, 0);
        writer.WriteLength(ResponseField, responseBytes);
        writer.WriteOptional(StatusField, status);
        output.Advance(bytes);
        return ValueTask.FromResult(GrpcStatus.Ok);
    }

    private async ValueTask<GrpcStatus> WatchAsync(ServerCall call)
    {
        if (ServiceOf(call).Length > 0)
        {
            // By the protocol the service might be registered later. Here that never happens.
            Write(call, ServiceUnknown);
            await call.FlushAsync();
            await Task.Delay(Timeout.Infinite, call.CancellationToken);
        }
        while (true)
        {
            (bool isServing, Task changed) = health.Observe();
            Write(call, isServing ? Serving : NotServing);
            await call.FlushAsync();
            // The change to "not serving" and the end of all streams follow each other closely when a server stops: the change goes first.
            await changed.WaitAsync(call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!changed.IsCompleted)
                throw new OperationCanceledException(call.CancellationToken);
        }
    }

    private static void Write(ServerCall call, int status)
    {
        int bytes = WireWriter.OptionalSize(StatusField, status);
        IBufferWriter<byte> output = call.StartMessage(bytes);
        var writer = new WireWriter(output.GetSpan(bytes)[..bytes]);
        writer.WriteOptional(StatusField, status);
        output.Advance(bytes);
    }

    private static string ServiceOf(ServerCall call)
    {
        string service = "";
        try
        {
            var reader = new WireReader(call.Message.Span);
            while (reader.TryReadTag(out int field, out WireType type))
            {
                if (field == ServiceField)
                    service = Encoding.UTF8.GetString(reader.ReadBytes(type));
                else
                    reader.Skip(type);
            }
        }
        catch (WireFormatException problem)
        {
            throw new RpcException(CallStatus.BadRequestMessage(problem.Message), problem);
        }
        return service;
    }
}
