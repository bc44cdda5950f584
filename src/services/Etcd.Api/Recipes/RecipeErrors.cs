using Etcd.Api.Pipeline;
using Etcd.Api.Sharing;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Recipes;

/// <summary>How lock and election calls fail.</summary>
internal static class RecipeErrors
{
    public static GrpcStatus SessionExpired => new(StatusCode.Unknown, "mutex: session is expired");

    /// <summary>A method of a recipe. It needs a user, whose rights to keys are checked with each request that it makes.</summary>
    // Compat: in etcd these services are clients of the server they run in and hand the client's errors on as they are, so
    // that the text survives and the code does not.
    public static Rpc Route(
        string service, string name, Verb verb, GrpcHandler handler, Rights rights, Cost cost, MethodKind kind = MethodKind.Unary)
    {
        Right user = rights.User;
        return new(service, name, call => WithoutCodeAsync(() => handler(call)), kind)
        {
            Right = call => WithoutCodeAsync(async () => await user(call) is { } denied ? denied with { Code = StatusCode.Unknown } : null),
            Cost = cost,
            NeedsLeader = true,
            Verb = verb,
        };
    }

    private static async ValueTask<T> WithoutCodeAsync<T>(Func<ValueTask<T>> run)
    {
        try
        {
            return await run();
        }
        catch (EtcdException rejection) when (!Rejections.IsOwn(rejection.Error))
        {
            throw new RpcException(new GrpcStatus(StatusCode.Unknown, rejection.Error.Message), rejection);
        }
    }
}
