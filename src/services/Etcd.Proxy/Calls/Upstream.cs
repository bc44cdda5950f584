using System.Buffers;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Grpc.Server;

namespace Etcd.Proxy.Calls;

/// <summary>The cluster that the proxy serves, called with the identity of the client that called the proxy.</summary>
/// <remarks>While no member can be reached, calls wait as long as their callers do.</remarks>
internal sealed class Upstream(ICallInvoker cluster)
{
    /// <summary>What etcd reads of a call's headers: the client's identity, whether a member without leader may answer, and which trace the call is part of.</summary>
    private static readonly string[] s_passedHeaders = ["token", "authorization", "hasleader", "traceparent", "tracestate", "baggage"];

    public static Metadata HeadersOf(ServerCall call)
    {
        var headers = new Metadata();
        foreach (string name in s_passedHeaders)
        {
            if (call.GetHeader(name) is { } value)
                headers.Add(MetadataEntry.FromWire(name, value));
        }
        return headers;
    }

    /// <summary>The caller as the members see it: calls of one identity may share an answer.</summary>
    public static string IdentityOf(ServerCall call) => call.GetHeader("token") ?? call.GetHeader("authorization") ?? "";

    /// <summary>Asks for one answer.</summary>
    /// <param name="path">Of the procedure.</param>
    /// <param name="request">Encoded.</param>
    /// <param name="call">The client's call: its headers are sent along, and when it ends, so does this one.</param>
    /// <param name="isRepeatable">The request changes nothing, so it may be sent again to another member.</param>
    /// <exception cref="RpcException">The member's refusal, for the caller as it is.</exception>
    public async Task<ReadOnlyMemory<byte>> AskAsync(string path, ReadOnlyMemory<byte> request, ServerCall call, bool isRepeatable)
    {
        var options = new CallOptions { Metadata = HeadersOf(call), IsRepeatable = isRepeatable };
        return (await cluster.UnaryAsync(RawMessage.Method(path), new RawMessage(request), options, call.CancellationToken)).Bytes;
    }

    /// <param name="cancellationToken">Ends the stream.</param>
    public Task<IStreamCall<RawMessage, RawMessage>> OpenAsync(string path, Metadata headers, CancellationToken cancellationToken) =>
        cluster.OpenStreamAsync(RawMessage.Method(path), new CallOptions { Metadata = headers }, cancellationToken);

    /// <summary>Passes on a call that has one request and one answer.</summary>
    public async ValueTask<GrpcStatus> PassAsync(ServerCall call, bool isRepeatable)
    {
        Answer(call, await AskAsync(call.Method.Path, call.Message, call, isRepeatable));
        return GrpcStatus.Ok;
    }

    /// <summary>Passes on a call that has one request and a stream of answers, as fast as its caller takes them.</summary>
    /// <param name="change">What each answer becomes; null: they stay as they are.</param>
    public async ValueTask<GrpcStatus> PassStreamAsync(ServerCall call, ReadOnlyMemory<byte> request, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? change = null)
    {
        await using IStreamCall<RawMessage, RawMessage> stream = await OpenAsync(call.Method.Path, HeadersOf(call), call.CancellationToken);
        await stream.WriteAsync(new RawMessage(request), call.CancellationToken);
        await stream.CompleteWritesAsync();
        while (await stream.ReadAsync(call.CancellationToken) is { } answer)
        {
            Answer(call, change is null ? answer.Bytes : change(answer.Bytes));
            await call.FlushAsync();
        }
        return GrpcStatus.Ok;
    }

    public static void Answer(ServerCall call, ReadOnlyMemory<byte> message) => call.StartMessage(message.Length).Write(message.Span);
}
