using Etcd.Api.Services;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Admission;

/// <summary>Memory for large calls that wait for another client, perhaps for hours. In the line of large requests they would hold up
/// all others, the owner of the lock among them.</summary>
internal sealed class LargeWaiters(Callers callers, long maxBytes)
{
    /// <summary>A name is in the message, the parsed request, both ends of its range, a key and a watch.</summary>
    private const int Copies = 6;

    /// <summary>Usual names and values are shorter, and take less than their calls do anyway.</summary>
    private const int SmallBytes = 512;

    private readonly MemoryLine _memory = new(maxBytes);

    public GrpcHandler Guard(GrpcHandler handler) =>
        call => call.Message.Length <= SmallBytes && call.RequestTurn == MemoryTurn.None ? handler(call) : RunAsync(handler, call);

    private async ValueTask<GrpcStatus> RunAsync(GrpcHandler handler, ServerCall call)
    {
        await callers.RequireUserAsync(call);
        using MemoryTurn? turn = _memory.TryTakeTurn((long)Copies * call.Message.Length);
        call.RequestTurn.Dispose();
        return turn is null ? EtcdError.TooManyLargeRequests : await handler(call);
    }
}
