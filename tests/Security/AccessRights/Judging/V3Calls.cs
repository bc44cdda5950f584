using AccessRights.Sending;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Google.Protobuf;

namespace AccessRights.Judging;

/// <summary>Makes one call of the v3 API at a time, and judges its response, what it has changed, and what running watches show of that.
/// </summary>
internal sealed class V3Calls(Clients clients, Door main, History history) : IAsyncDisposable
{
    private const int MostWatches = 8;

    private readonly List<RunningWatch> _watches = [];
    private readonly HashSet<(string? Authorization, IMessage Request, IMessage Response)> _cached = [];

    /// <returns>The first response; null after an error.</returns>
    public async Task<IMessage?> CallAsync(Door door, string path, Drawn call, Caller caller)
    {
        (Moment before, Login who) = (history.Now, caller.LoginBy(door.PassesCertificate && door.Wire == Wire.Grpc));
        IAsyncEnumerator<IMessage> responses = clients.Open(door, path, call, caller);
        (IMessage? response, EtcdError? error) = await ReadAsync(responses);
        IMessage request = (call.Request as WatchRequest)?.CreateRequest ?? call.Request;
        if (response is WatchResponse { Canceled: false })
            _watches.Add(new RunningWatch(door, who, (WatchCreateRequest)request, responses, history));
        else
            await responses.DisposeAsync();
        if (response is WatchResponse { Canceled: true, CancelReason: var reason })
            error = AccessJudge.FindDenial(reason) ?? new EtcdError(StatusCode.InvalidArgument, reason);

        Access access = (error is null ? before.Access.Execute(request)?.After : null) ?? before.Access;
        history.Add(access, await ReadNewRevisionsAsync());
        string? wrong = door.IsClosedFor(call.Method, before.Access) != (error == Door.Closed) ? "the door is open or closed by mistake"
            : error == Door.Closed || IsFromCache(door, caller, request, response) ? null
            : JudgeResponse(before, who, request, response, error);
        wrong ??= JudgeChangedKeys(before, error == Door.Closed ? null : who) ?? await JudgeUsersAsync(call.Method);
        if (wrong is not null)
            Assert.Fail($"{door.Name}, {path}: {wrong}\n{caller}\n{request}\n{error?.Message ?? response!.ToString()}");
        await FollowWatchesAsync();
        return response;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RunningWatch watch in _watches)
            await watch.DisposeAsync();
    }

    private static async Task<(IMessage? Response, EtcdError? Error)> ReadAsync(IAsyncEnumerator<IMessage> responses)
    {
        try
        {
            return await responses.MoveNextAsync() ? (responses.Current, null) : (null, new(StatusCode.Internal, "no response"));
        }
        catch (EtcdException failure)
        {
            return (null, failure.Error);
        }
    }

    /// <summary>The proxy repeats what it has shown for the same credentials, also if they have lost the right since.</summary>
    private bool IsFromCache(Door door, Caller caller, IMessage request, IMessage? response) =>
        door.HasCache && (request, response) is (RangeRequest range, RangeResponse)
        && !_cached.Add((caller.Authorization, new RangeRequest(range) { Serializable = false }, response)) && range.Serializable;

    /// <summary>Adds to the simulator's judge what holds only without faults and concurrent calls: the right must hold before the call,
    /// and no error leaves the outcome open.</summary>
    private string? JudgeResponse(Moment before, Login who, IMessage request, IMessage? response, EtcdError? error)
    {
        if (error is { Code: StatusCode.Ok or StatusCode.Unavailable or StatusCode.Internal or StatusCode.Unimplemented })
            return "the call has failed";
        // A transaction is validated first, and a candidate may fail before the step for which it lacks the right.
        bool hasSteps = request is LockRequest or CampaignRequest;
        bool mayPrecedeCheck = error == EtcdError.DuplicateKey || (hasSteps && error is not null);
        bool isAdmitted = AccessJudge.FindDenial(error?.Message) is null && !mayPrecedeCheck;
        if (isAdmitted && who.Judge(Need.Of(request, before.Keys), before.Access) == Verdict.Denied)
            return $"{who} is admitted without the right";
        bool showsOnlyNames = response is UsageResponse;
        if (History.KeysIn(response).FirstOrDefault(key => Lacks(who, key, writes: false, before.Access, showsOnlyNames)) is { } shown)
            return $"{who} is shown {shown.ToStringUtf8()}";
        bool needsNextState = error is null && (hasSteps || history.Now.Access != before.Access);
        return AccessJudge.JudgeCall(needsNextState ? [before, history.Now] : [before], who, request, response, error);
    }

    /// <param name="who">Null if the call must not change anything.</param>
    private string? JudgeChangedKeys(Moment before, Login? who) =>
        history.ChangedFrom(before.Keys.Revision + 1).FirstOrDefault(key => who is null || Lacks(who, key, writes: true, before.Access))
            is { } changed ? $"{who} has changed {changed.ToStringUtf8()}" : null;

    /// <summary>The key may be one of a lease, for which root's signed token serves also after a change of users.</summary>
    private static bool Lacks(Login who, ByteString key, bool writes, Access access, bool isOfList = false) =>
        who.Judge([new Need.Keys(key, ByteString.Empty, writes) { IsOfLease = true, IsOfList = isOfList }], access) == Verdict.Denied;

    private async Task<string?> JudgeUsersAsync(string method) => method.StartsWith("Auth/", StringComparison.Ordinal)
        && await AskAsync<AuthStatusResponse>(new("Auth/AuthStatus", new AuthStatusRequest())) is var status
        && (status.Enabled, status.AuthRevision) != (history.Now.Access.IsOn, history.Now.Access.Revision)
            ? $"users and roles differ from the model's: {status}"
            : null;

    private async Task<List<KeyValue[]>> ReadNewRevisionsAsync()
    {
        Task<RangeResponse> ReadAllAsync(long revision) => AskAsync<RangeResponse>(
            new("KV/Range", new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), Revision = revision }));

        RangeResponse newest = await ReadAllAsync(0);
        List<KeyValue[]> revisions = [];
        for (long next = history.Now.Keys.Revision + 1; next <= newest.Header.Revision; next++)
            revisions.Add([.. (next == newest.Header.Revision ? newest : await ReadAllAsync(next)).Kvs]);
        return revisions;
    }

    private async Task<T> AskAsync<T>(Drawn call)
    {
        string path = Clients.PathsOf(call.Method, Wire.Grpc)[0];
        await using IAsyncEnumerator<IMessage> responses = clients.Open(main, path, call, Caller.Root);
        await responses.MoveNextAsync();
        return (T)responses.Current;
    }

    private async Task FollowWatchesAsync()
    {
        foreach (RunningWatch watch in _watches.ToArray())
        {
            if (await watch.FollowAsync() && _watches.Count <= MostWatches)
                continue;
            _watches.Remove(watch);
            await watch.DisposeAsync();
        }
    }
}
