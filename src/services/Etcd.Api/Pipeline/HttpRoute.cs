using Etcd.Api.Gateway;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Pipeline;

/// <summary>A path of plain HTTP.</summary>
public sealed class HttpRoute(string path, Func<HttpCall, Task> handler) : Route(path)
{
    /// <summary>It also serves the paths below its own.</summary>
    public bool IsPrefix { get; init; }

    public Credentials Accepts { get; init; } = Credentials.Token | Credentials.Password | Credentials.Certificate;

    /// <summary>Its requests wait for events, so credentials can expire meanwhile.</summary>
    public bool IsLasting { get; init; }

    /// <summary>Responds to a request that the pipeline or the handler has rejected.</summary>
    public Func<HttpCall, GrpcStatus, Task> Reject { get; init; } =
        static (call, status) => PlainReply.ErrorAsync(call.Context, GatewayJson.HttpStatusOf(status.Code), status.Message);

    /// <summary>Adds what a request is about; without it, that is its path.</summary>
    internal Action<HttpCall, Subject>? Describe { get; init; }

    internal bool Serves(PathString asked) => IsPrefix ? asked.StartsWithSegments(Path, StringComparison.Ordinal) : asked.Value == Path;

    internal Task ServeAsync(HttpContext context, RequestPipeline pipeline) => pipeline.ServeAsync(
        this, new HttpCall(context, this), static (call, status) => ((HttpCall)call).Served.Reject((HttpCall)call, status)).AsTask();

    internal override async ValueTask<GrpcStatus> RunAsync(Call call)
    {
        await handler((HttpCall)call);
        return GrpcStatus.Ok;
    }
}
