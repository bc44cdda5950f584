using System.Runtime.CompilerServices;
using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>Runs requests for keys that wait for nothing: reads here, writes and quorum reads through the log.</summary>
internal sealed class KeyCalls(IMember member, V2Metrics metrics, TimeProvider clock)
{
    public ValueTask<V2Result> RunAsync(Request request, Call call)
    {
        if (request.Method is "GET" or "HEAD")
            (request.Recursive ? metrics.RecursiveGets : metrics.Gets).Increment();
        if (IsLocal(request))
            return new ValueTask<V2Result>(member.V2.Get(request.Path, request.Recursive, clock.UnixNanoseconds()));
        if (request.Method == "GET")
            request.Method = "QGET";
        return ProposeAsync(request, call);
    }

    /// <summary>Whether this member serves the request alone, without the log.</summary>
    public static bool IsLocal(Request request) => request is { Method: "GET", Quorum: false } or { Method: "HEAD" };

    public static V2Error ErrorOf(EtcdException unanswered) => new(V2ErrorCode.RaftInternal, unanswered.Error.Message, Index: 0);

    /// <summary>The size of the answer, about.</summary>
    /// <param name="enough">Counting may stop above this.</param>
    public long AnswerBytes(Request request, long enough = long.MaxValue) => request.Method is "GET" or "HEAD"
        ? member.V2.AnswerBytes(request.Path, request.Recursive, enough)
        : GoJson.LengthOf(request.Val) + (GoJson.LengthOf(member.V2.ValueOf(request.Path)) * (request.Refresh ? 2 : 1));

    /// <summary>The refusal that answers a request with neither an event nor a refusal.</summary>
    public static V2Error Unanswered { get; } = new(V2ErrorCode.RaftInternal, "received response with no Event/Watcher", Index: 0);

    public static V2Error Unaudited { get; } = new(V2ErrorCode.RaftInternal, EtcdError.AuditUnavailable.Message, Index: 0);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<V2Result> ProposeAsync(Request request, Call call)
    {
        try
        {
            return await member.ProposeV2Async(request, call.CancellationToken, call);
        }
        catch (EtcdException unanswered)
        {
            return ErrorOf(unanswered);
        }
    }
}
