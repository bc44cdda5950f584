using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Who may call a route; the usual ones are in <see cref="Rights"/>.</summary>
/// <returns>Null to go on.</returns>
public delegate ValueTask<EtcdError?> Right(Call call);

/// <summary>The memory that a call needs; the usual ones are in <see cref="Costs"/>. Asked only after its caller is authorized.</summary>
/// <exception cref="EtcdException">There will never be so much.</exception>
public delegate Need Cost(Call call);

/// <summary>Something that clients can call (docs/internals/pipeline.md).</summary>
public abstract class Route(string path)
{
    public string Path => path;

    public required Right Right { get; init; }

    public required Cost Cost { get; init; }

    /// <summary>Under which its calls are recorded.</summary>
    public required Verb Verb { get; init; }

    /// <summary>For a route whose requests do different things: the verb of one, whose message may be anything.</summary>
    public Func<Call, Verb>? VerbOfRequest { get; init; }

    /// <summary>The kind of key-value request as which it counts against <c>--limits-file</c>; null if it does not.</summary>
    public RequestOpKind? RatedAs { get; init; }

    /// <summary>Its requests go through raft, unless they ask to be serializable. Without a leader they wait for one before they are
    /// denied.</summary>
    public bool NeedsLeader { get; init; }

    internal Verb VerbFor(Call call) => VerbOfRequest?.Invoke(call) ?? Verb;

    internal abstract ValueTask<GrpcStatus> RunAsync(Call call);
}

/// <summary>A method of the v3 API, over gRPC, JSON and WebSockets.</summary>
internal sealed class Rpc(string service, string name, GrpcHandler handler, MethodKind kind = MethodKind.Unary) : Route($"/{service}/{name}")
{
    /// <inheritdoc cref="ServerMethod.IsQuick"/>
    public RequestTest? IsQuick { get; init; }

    /// <inheritdoc cref="ServerMethod.EndsByItself"/>
    public bool EndsByItself { get; init; }

    /// <inheritdoc cref="ServerMethod.RenewsLeases"/>
    public bool RenewsLeases { get; init; }

    /// <summary>From when a starting member serves it.</summary>
    public Readiness From { get; init; } = Readiness.Ready;

    /// <summary>A learner's state may be old, so it serves only what is asked of itself.</summary>
    public bool OnLearners { get; init; }

    /// <summary>A standby serves it although other learners do not. It stays a learner, so its database needs the same upkeep.</summary>
    public bool OnStandbys { get; init; }

    /// <summary>Limits <see cref="From"/> and <see cref="OnLearners"/> to the requests that accept old data.</summary>
    public Func<ServerCall, bool>? AcceptsOldData { get; init; }

    /// <summary>The only way from a transport to the handler.</summary>
    public ServerMethod Through(RequestPipeline pipeline) =>
        new(service, name, kind, call => pipeline.RunAsync(this, call))
        {
            IsQuick = IsQuick,
            EndsByItself = EndsByItself,
            RenewsLeases = RenewsLeases,
        };

    internal override ValueTask<GrpcStatus> RunAsync(Call call) => handler((ServerCall)call);
}
