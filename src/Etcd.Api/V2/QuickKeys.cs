using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Etcd.Api.V2.Auth;
using Etcd.Foundation.Threading;
using Etcd.Http;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>Nearly all requests to <c>/v2/keys</c>, answered as <see cref="KeysEndpoint"/> does, which gets the rest: watches, long bodies, large answers, paths that need a
/// closer look, and everything that authentication may reject.</summary>
/// <param name="headers">What all answers carry besides the v2 API's own headers.</param>
internal sealed class QuickKeys(
    IMember member, V2Reply reply, KeyCalls calls, V2Callers callers, AuthDocuments documents, TimeProvider clock,
    IReadOnlyList<(string Name, string Value)> headers) : IQuickHandler
{
    private const string Keys = "/v2/keys";

    private static readonly SearchValues<char> s_plain = SearchValues.Create("-./0123456789:@ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~");

    private readonly (string Name, string Value)[] _headers = [.. headers, .. reply.CommonHeaders];
    private readonly ConcurrentDictionary<int, QuickHead> _events = new(), _refusals = new();

    public bool TryAnswer(in QuickRequest request, QuickReply answer, out ValueTask answering)
    {
        answering = default;
        if (!member.IsReady || callers.AreKeysClosed || request.Body.Length > RequestLine.TinyBytes)
            return false;
        int question = request.Target.IndexOf('?', StringComparison.Ordinal);
        ReadOnlySpan<char> path = question < 0 ? request.Target : request.Target.AsSpan(0, question);
        if (!IsPlain(path))
            return false;
        V2Form form = V2Form.Read(request.HasForm ? request.Body : [], question < 0 ? "" : request.Target[(question + 1)..]);
        V2Error? refusal = KeyRequest.TryParse(request.Method, path[Keys.Length..].ToString(), form, clock.UnixNanoseconds(), out KeyRequest? parsed);
        if (refusal is not null)
        {
            Refuse(answer, refusal);
            return true;
        }
        if (parsed!.Request is { Method: "GET", Wait: true } || documents.MayBeEnabled || MemoryLine.IsLarge(calls.AnswerBytes(parsed.Request, MemoryLine.SmallBytes)))
            return false;
        answering = AnswerAsync(parsed, answer);
        return true;
    }

    /// <summary>Whether the path names a key and has no escapes or dots.</summary>
    private static bool IsPlain(ReadOnlySpan<char> path) =>
        path.StartsWith(Keys) && (path.Length == Keys.Length || path[Keys.Length] == '/') && !path.ContainsAnyExcept(s_plain)
        && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AnswerAsync(KeyRequest request, QuickReply answer)
    {
        // The call does not end when the client leaves: a write is carried out in any case.
        V2Result result = await callers.CatchUpAsync(request.Request, CancellationToken.None) is { } failure ? failure
            : callers.AreKeysClosed ? KeysEndpoint.Unauthorized
            : await calls.RunAsync(request.Request, CancellationToken.None);
        if (V2Reply.IsLong(result))
            await answer.WaitForBuffersAsync();
        if (result.Event is { } done)
            Show(answer, done, request.ShowsNodes(done));
        else
            Refuse(answer, result.Error ?? KeyCalls.Unanswered);
    }

    private void Show(QuickReply answer, V2Event done, bool withNodes)
    {
        QuickHead head = _events.GetOrAdd(V2Reply.StatusOf(done), static (status, headers) => new QuickHead(status, headers, V2Reply.IndexNames), _headers);
        answer.Begin(head, done.EtcdIndex, member.CommittedIndex, member.RaftTerm);
        V2Reply.WriteLine(answer, done, withNodes);
    }

    private void Refuse(QuickReply answer, V2Error refusal)
    {
        QuickHead head = _refusals.GetOrAdd(refusal.HttpStatus, static (status, headers) => new QuickHead(status, headers, V2Reply.IndexNames[0]), _headers);
        answer.Begin(head, refusal.Index);
        V2Reply.WriteLine(answer, refusal);
    }
}
