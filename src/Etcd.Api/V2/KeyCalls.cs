using System.Runtime.CompilerServices;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>Runs requests for keys that wait for nothing: reads here, writes and quorum reads through the log.</summary>
internal sealed class KeyCalls(IMember member, TimeProvider clock)
{
    public ValueTask<V2Result> RunAsync(Request request, CancellationToken cancellationToken)
    {
        if (request is { Method: "GET", Quorum: false } or { Method: "HEAD" })
            return new ValueTask<V2Result>(member.V2.Get(request.Path, request.Recursive, clock.UnixNanoseconds()));
        if (request.Method == "GET")
            request.Method = "QGET";
        return ProposeAsync(request, cancellationToken);
    }

    /// <summary>Of a read, about; 0 for a write.</summary>
    public long AnswerBytes(Request request) => request.Method is "GET" or "HEAD" ? member.V2.AnswerBytes(request.Path, request.Recursive) : 0;

    /// <summary>The refusal that answers a request with neither an event nor a refusal.</summary>
    public static V2Error Unanswered { get; } = new(V2ErrorCode.RaftInternal, "received response with no Event/Watcher", Index: 0);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<V2Result> ProposeAsync(Request request, CancellationToken cancellationToken)
    {
        try
        {
            return await member.ProposeV2Async(request, cancellationToken);
        }
        catch (EtcdException unanswered)
        {
            return new V2Error(V2ErrorCode.RaftInternal, unanswered.Error.Message, Index: 0);
        }
    }
}
