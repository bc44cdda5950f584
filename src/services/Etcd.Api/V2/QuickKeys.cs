using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Etcd.Api.Pipeline;
using Etcd.Api.V2.Auth;
using Etcd.Audit.Records;
using Etcd.Foundation;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>Nearly all requests to <c>/v2/keys</c>, answered as <see cref="KeysEndpoint"/> does, which gets the rest: watches, long bodies, large answers, paths that need a
/// closer look, and everything that authentication may reject.</summary>
/// <param name="headers">What all answers carry besides the v2 API's own headers.</param>
internal sealed class QuickKeys(
    IMember member, RequestPipeline pipeline, V2Reply reply, KeyCalls calls, V2Callers callers, AuthDocuments documents, TimeProvider clock,
    IReadOnlyList<(string Name, string Value)> headers) : IQuickHandler
{
    private const string Keys = "/v2/keys";

    private static readonly SearchValues<char> s_plain = SearchValues.Create("-./0123456789:@ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~");

    private readonly (string Name, string Value)[] _headers = [.. headers, .. reply.CommonHeaders];
    private readonly ConcurrentDictionary<int, QuickHead> _events = new(), _refusals = new();
    private Func<Call, GrpcStatus, Task>? _reject;

    private QuickRoute Route => field ??= new QuickRoute(this)
    {
        Right = _ => new(callers.AreKeysClosed ? EtcdError.PermissionDenied : null),
        Cost = static call => new Need(V2Reply.CostOf(((QuickCall)call).AnswerBytes)),
        Verb = Verbs.V2Get,
        VerbOfRequest = static call => ((QuickCall)call).Verb,
    };

    public bool TryAnswer(in QuickRequest request, QuickReply answer, out ValueTask answering)
    {
        answering = default;
        if (!member.IsReady || callers.AreKeysClosed || request.Body.Length > CallMemory.TinyBytes)
            return false;
        int question = request.Target.IndexOf('?', StringComparison.Ordinal);
        ReadOnlySpan<char> path = question < 0 ? request.Target : request.Target.AsSpan(0, question);
        if (!IsPlain(path))
            return false;
        V2Form form = V2Form.Read(request.HasForm ? request.Body : [], question < 0 ? "" : request.Target[(question + 1)..]);
        V2Error? refusal = KeyRequest.TryParse(request.Method, path[Keys.Length..].ToString(), form, clock.UnixNanoseconds(), out KeyRequest? parsed);
        if (refusal is null && (parsed!.Request is { Method: "GET", Wait: true } || documents.MayBeEnabled))
            return false;
        long bytes = refusal is null ? calls.AnswerBytes(parsed!.Request, CallMemory.SmallBodyBytes) : 0;
        if (bytes > CallMemory.SmallBodyBytes)
            return false;
        var call = new QuickCall(Route, answer, parsed, refusal)
        {
            AnswerBytes = bytes,
            Verb = V2Records.OfKeys(request.Method),
            Key = request.Target.AsMemory(Keys.Length..path.Length),
        };
        answering = pipeline.ServeAsync(Route, call, _reject ??= RejectAsync);
        return true;
    }

    /// <summary>Whether the path names a key and has no escapes or dots.</summary>
    private static bool IsPlain(ReadOnlySpan<char> path) =>
        path.StartsWith(Keys) && (path.Length == Keys.Length || path[Keys.Length] == '/') && !path.ContainsAnyExcept(s_plain)
        && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<GrpcStatus> AnswerAsync(QuickCall call)
    {
        V2Result result = call.Request is not { Request: var request } ? call.Invalid!
            : await callers.CatchUpAsync(request, call.CancellationToken) is { } failure ? failure
            : callers.AreKeysClosed ? KeysEndpoint.Unauthorized
            : await calls.RunAsync(request, call);
        await call.Memory.ReserveAsync(V2Reply.CostOf(result, call.Memory.WorkBytes));
        if (result.Event is { } done)
            Show(call, done, call.Request!.ShowsNodes(done));
        else
            Refuse(call, result.Error ?? KeyCalls.Unanswered);
        return GrpcStatus.Ok;
    }

    private Task RejectAsync(Call call, GrpcStatus status)
    {
        Refuse((QuickCall)call, status == EtcdError.AuditUnavailable ? KeyCalls.Unaudited : KeysEndpoint.Unauthorized);
        return Task.CompletedTask;
    }

    private void Show(QuickCall call, V2Event done, bool withNodes)
    {
        call.Status = V2Reply.StatusOf(done);
        QuickHead head = _events.GetOrAdd(call.Status, static (status, headers) => new QuickHead(status, headers, V2Reply.IndexNames), _headers);
        call.Reply.Begin(head, done.EtcdIndex, member.CommittedIndex, member.RaftTerm);
        V2Reply.WriteLine(call.Reply, done, withNodes);
    }

    private void Refuse(QuickCall call, V2Error refusal)
    {
        call.Status = refusal.HttpStatus;
        QuickHead head = _refusals.GetOrAdd(call.Status, static (status, headers) => new QuickHead(status, headers, V2Reply.IndexNames[0]), _headers);
        call.Reply.Begin(head, refusal.Index);
        V2Reply.WriteLine(call.Reply, refusal);
    }

    private sealed class QuickRoute(QuickKeys keys) : Route(Keys)
    {
        internal override ValueTask<GrpcStatus> RunAsync(Call call) => keys.AnswerAsync((QuickCall)call);
    }

    /// <summary>Has no credentials, and does not end when its client leaves: a write is carried out in any case.</summary>
    /// <param name="invalid">Why there is no request.</param>
    private sealed class QuickCall(Route route, QuickReply reply, KeyRequest? request, V2Error? invalid) : PlainCall
    {
        public QuickReply Reply => reply;

        public KeyRequest? Request => request;

        public V2Error? Invalid => invalid;

        public long AnswerBytes { get; init; }

        public required Verb Verb { get; init; }

        public ReadOnlyMemory<char> Key { get; init; }

        public int Status { get; set; }

        public override int? HttpStatus => Status;

        public override string Route => Keys;

        public override ClientConnection Connection => reply.Connection;

        public override CancellationToken CancellationToken => CancellationToken.None;

        public override Credentials Accepts => Credentials.None;

        public override bool IsLasting => false;

        internal override Route Served => route;

        public override string? GetHeader(string name) => null;

        /// <summary>The response leaves as a whole, when the call has ended.</summary>
        public override ValueTask FlushAsync() => default;

        internal override void Describe(Subject subject) => V2Records.AddKey(Verb, Key.Span, subject);
    }
}
