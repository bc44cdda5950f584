using System.Text;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Google.Protobuf;

namespace Etcd.Proxy.Calls;

/// <summary>etcdserverpb.KV: to a member and back, unless the cache has the answer. Without <c>--namespace</c> no message is encoded again.</summary>
internal sealed class KvForwarder(Upstream upstream, KeySpace? keys, RangeCache cache, OpenReading reading, RevisionFloor? floor)
{
    private const string Service = "etcdserverpb.KV";
    private const int SerializableField = 7;

    public IEnumerable<ServerMethod> Methods =>
    [
        new(Service, "Range", MethodKind.Unary, RangeAsync),
        new(Service, "RangeStream", MethodKind.ServerStreaming, RangeStreamAsync),
        new(Service, "Put", MethodKind.Unary, PutAsync),
        new(Service, "DeleteRange", MethodKind.Unary, DeleteRangeAsync),
        new(Service, "Txn", MethodKind.Unary, TxnAsync),
        new(Service, "Compact", MethodKind.Unary, CompactAsync),
    ];

    private async ValueTask<GrpcStatus> RangeAsync(ServerCall call)
    {
        (string id, KeyInterval range, bool isSerializable) = Checked(call, Identify);
        // Only a member knows whether a token is still valid.
        if (Upstream.IdentityOf(call).Length > 0)
        {
            Upstream.Answer(call, await AskRangeAsync(call, isSerializable));
            return GrpcStatus.Ok;
        }
        if (isSerializable && floor is null && await reading.IsAllowedAsync(call.CancellationToken)
            && cache.TryGet(id, out ReadOnlyMemory<byte> answer))
        {
            Upstream.Answer(call, answer);
            return GrpcStatus.Ok;
        }
        RangeCache.Filling filling = cache.Begin(id, range);
        answer = default;
        try
        {
            answer = await AskRangeAsync(call, isSerializable);
        }
        finally
        {
            cache.Complete(filling, answer);
        }
        Upstream.Answer(call, answer);
        return GrpcStatus.Ok;
    }

    private async ValueTask<ReadOnlyMemory<byte>> AskRangeAsync(ServerCall call, bool isSerializable)
    {
        ReadOnlyMemory<byte> request = keys is null ? call.Message : Change(call.Parse(RangeRequest.Parser), keys.Enter);
        ReadOnlyMemory<byte> answer = await upstream.AskAsync(call.Method.Path, request, call, isRepeatable: true);
        if (floor is not null && !floor.Accept(answer) && isSerializable)
        {
            // The member may not have reached what this client has seen already. A linearizable read always has.
            var linearizable = RangeRequest.Parser.ParseFrom(request.Span);
            linearizable.Serializable = false;
            answer = await upstream.AskAsync(call.Method.Path, linearizable.ToByteArray(), call, isRepeatable: true);
            floor.Accept(answer);
        }
        return keys is null ? answer : Change(RangeResponse.Parser.ParseFrom(answer.Span), keys.Leave);
    }

    private ValueTask<GrpcStatus> RangeStreamAsync(ServerCall call) => keys is null
        ? upstream.PassStreamAsync(call, call.Message)
        : upstream.PassStreamAsync(call, Change(call.Parse(RangeRequest.Parser), keys.Enter), answer => Change(RangeStreamResponse.Parser.ParseFrom(answer.Span), response => keys.Leave(response.RangeResponse)));

    private async ValueTask<GrpcStatus> PutAsync(ServerCall call)
    {
        KeyInterval written = Checked(call, static message => new KeyInterval(PutRequestFields.Parse(message).Key.ToArray(), default));
        return await WriteAsync(call, PutRequest.Parser, request => keys!.Enter(request), PutResponse.Parser, response => keys!.Leave(response), () => cache.Invalidate(written));
    }

    private async ValueTask<GrpcStatus> DeleteRangeAsync(ServerCall call)
    {
        DeleteRangeRequest request = call.Parse(DeleteRangeRequest.Parser);
        return await WriteAsync(
            call, DeleteRangeRequest.Parser, request => keys!.Enter(request), DeleteRangeResponse.Parser, response => keys!.Leave(response),
            () => cache.Invalidate(new KeyInterval(request.Key.Memory, request.RangeEnd.Memory)));
    }

    private ValueTask<GrpcStatus> TxnAsync(ServerCall call) => WriteAsync(
        call, TxnRequest.Parser, request => keys!.Enter(request), TxnResponse.Parser, response => keys!.Leave(response),
        () =>
        {
            if (!cache.IsIdle)
                Invalidate(call.Parse(TxnRequest.Parser));
        });

    private async ValueTask<GrpcStatus> CompactAsync(ServerCall call)
    {
        GrpcStatus status = await upstream.PassAsync(call, isRepeatable: false);
        cache.Clear(); // Old revisions are refused from now on.
        return status;
    }

    /// <summary>Passes a write on.</summary>
    /// <param name="forget">Removes from the cache what the write touches. Also after a failure, which says little about whether it was done.</param>
    private async ValueTask<GrpcStatus> WriteAsync<TRequest, TResponse>(
        ServerCall call, MessageParser<TRequest> requests, Action<TRequest> enter, MessageParser<TResponse> responses, Action<TResponse> leave, Action forget)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse>
    {
        ReadOnlyMemory<byte> answer;
        try
        {
            ReadOnlyMemory<byte> request = keys is null ? call.Message : Change(call.Parse(requests), enter);
            answer = await upstream.AskAsync(call.Method.Path, request, call, isRepeatable: false);
            floor?.Accept(answer);
        }
        finally
        {
            forget();
        }
        Upstream.Answer(call, keys is null ? answer : Change(responses.ParseFrom(answer.Span), leave));
        return GrpcStatus.Ok;
    }

    /// <summary>Forgets what a transaction writes, and what it compares: a caller whose comparison failed reads again, and must not get what
    /// misled it.</summary>
    private void Invalidate(TxnRequest request)
    {
        foreach (Compare compare in request.Compare)
            cache.Invalidate(new KeyInterval(compare.Key.Memory, compare.RangeEnd.Memory));
        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    cache.Invalidate(new KeyInterval(operation.RequestPut.Key.Memory, default));
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    cache.Invalidate(new KeyInterval(operation.RequestDeleteRange.Key.Memory, operation.RequestDeleteRange.RangeEnd.Memory));
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    Invalidate(operation.RequestTxn);
                    break;
            }
        }
    }

    /// <summary>What makes two ranges the same: every field but <c>serializable</c>. An answer to a caller that wanted the latest
    /// is good for one that does not.</summary>
    private static RangeIdentity Identify(ReadOnlySpan<byte> message)
    {
        var id = new StringBuilder();
        ReadOnlyMemory<byte> key = default, rangeEnd = default;
        bool isSerializable = false;
        var reader = new WireReader(message);
        for (int start = 0; reader.TryReadTag(out int field, out WireType type); start = reader.Position)
        {
            switch (field)
            {
                case 1: key = message[reader.ReadRange(type)].ToArray(); break;
                case 2: rangeEnd = message[reader.ReadRange(type)].ToArray(); break;
                case SerializableField: isSerializable = reader.ReadVarint(type) != 0; continue;
                default: reader.Skip(type); break;
            }
            id.Append(Encoding.Latin1.GetString(message[start..reader.Position]));
        }
        return new RangeIdentity(id.ToString(), new KeyInterval(key, rangeEnd), isSerializable);
    }

    private static T Checked<T>(ServerCall call, Reading<T> read)
    {
        try
        {
            return read(call.Message.Span);
        }
        catch (WireFormatException problem)
        {
            throw new RpcException(CallStatus.BadRequestMessage(problem.Message), problem);
        }
    }

    private static ReadOnlyMemory<byte> Change<T>(T message, Action<T> change)
        where T : IMessage
    {
        change(message);
        return message.ToByteArray();
    }

    private delegate T Reading<out T>(ReadOnlySpan<byte> message);

    private readonly record struct RangeIdentity(string Fields, KeyInterval Range, bool IsSerializable);
}
