using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Proxy.Calls;

/// <summary>historypb.History. Each of its requests is also a range request, whose other fields pass as unknown ones.</summary>
internal sealed class HistoryForwarder(Upstream upstream, KeySpace? keys)
{
    private const string Service = "historypb.History";

    public IEnumerable<ServerMethod> Methods =>
    [
        new(Service, "List", MethodKind.ServerStreaming, call => PassStreamAsync(
            call, HistoryResponse.Parser, static response => response.Changes.SelectMany(static changes => changes.Events))),
        new(Service, "Find", MethodKind.Unary, FindAsync),
        new(Service, "Read", MethodKind.ServerStreaming, call => PassStreamAsync(call, PastResponse.Parser, static page => page.Events)),
    ];

    private ReadOnlyMemory<byte> Enter(ServerCall call)
    {
        RangeRequest request = call.Parse(RangeRequest.Parser);
        keys?.Enter(request);
        return request.ToByteArray();
    }

    private async ValueTask<GrpcStatus> FindAsync(ServerCall call)
    {
        Upstream.Answer(call, await upstream.AskAsync(call.Method.Path, Enter(call), call, isRepeatable: true));
        return GrpcStatus.Ok;
    }

    private ValueTask<GrpcStatus> PassStreamAsync<T>(ServerCall call, MessageParser<T> parser, Func<T, IEnumerable<Event>> eventsOf)
        where T : IMessage<T> =>
        upstream.PassStreamAsync(call, Enter(call), keys is null ? null : encoded =>
        {
            T response = parser.ParseFrom(encoded.Span);
            keys.Leave(new WatchResponse { Events = { eventsOf(response) } });
            return response.ToByteArray();
        });
}
