using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Peer.Dialling;
using Etcd.Peer.Serving;
using Etcd.Peer.Wire;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Rpc;
using Etcd.Server.Choosing;
using Etcd.Server.Peers;
using Google.Protobuf;
using LeaseStatus = Etcd.Store.Lease.LeaseStatus;

namespace Etcd.Peer;

/// <summary>Asks other members over HTTP (docs/formats/peer.md#questions, #lease-questions). Accepts the
/// answers of every version of etcd.</summary>
/// <remarks>Callers continue in the thread pool, where they may write files.</remarks>
public sealed class PeerCalls : IPeerCalls, IDisposable
{
    private readonly PeerDialer _dialer;

    public PeerCalls(PeerOptions options) => _dialer = new PeerDialer(options, carriesRaft: false);

    internal PeerDialer Dialer => _dialer;

    public async Task<PeerMembers> MembersAsync(string peerUrl, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, "/members", content: null, cancellationToken);
        return answer.RequireOk().Json(static (json, answer) => new PeerMembers(answer.ClusterId, AnswerJson.Members(json)));
    }

    public async Task<PeerVersions> VersionAsync(string peerUrl, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, "/version", content: null, cancellationToken);
        return answer.RequireOk().Json(static (json, _) => AnswerJson.Versions(json));
    }

    public async Task<bool> DowngradeEnabledAsync(string peerUrl, CancellationToken cancellationToken) =>
        (await AskAsync(HttpMethod.Get, peerUrl, "/downgrade/enabled", content: null, cancellationToken)).IsYes();

    public async Task<bool> IsSessionOpenAsync(string peerUrl, string token, CancellationToken cancellationToken) =>
        (await AskAsync(HttpMethod.Get, peerUrl, QuestionEndpoints.SessionPath, content: null, cancellationToken, token)).IsYes();

    public async Task<long?> RenewLeaseAsync(string peerUrl, long leaseId, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, "/leases", Protobuf(new LeaseKeepAliveRequest { ID = leaseId }), cancellationToken);
        return answer.Status switch
        {
            HttpStatusCode.OK => answer.Message(LeaseKeepAliveResponse.Parser).TTL,
            HttpStatusCode.NotFound => 0,
            HttpStatusCode.BadRequest or HttpStatusCode.RequestTimeout => null,
            _ => throw answer.Unexpected(),
        };
    }

    public async Task<PeerLease> LeaseTimeToLiveAsync(string peerUrl, long leaseId, bool withKeys, CancellationToken cancellationToken)
    {
        var question = new LeaseInternalRequest { LeaseTimeToLiveRequest = new LeaseTimeToLiveRequest { ID = leaseId, Keys = withKeys } };
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, "/leases/internal", Protobuf(question), cancellationToken);
        return answer.Status switch
        {
            HttpStatusCode.OK => new PeerLease(Answered: true, ToStatus(answer.Message(LeaseInternalResponse.Parser))),
            HttpStatusCode.NotFound => new PeerLease(Answered: true, Status: null),
            HttpStatusCode.BadRequest or HttpStatusCode.RequestTimeout or HttpStatusCode.InternalServerError => default,
            _ => throw answer.Unexpected(),
        };
    }

    public async Task<LeaseBatchResponse?> LeaseBatchAsync(string peerUrl, LeaseBatchRequest batch, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, LeaseEndpoints.BatchPath, Protobuf(batch), cancellationToken);
        return answer.Status == HttpStatusCode.NotFound ? null : answer.RequireOk().Message(LeaseBatchResponse.Parser);
    }

    public async Task<EtcdError?> PromoteAsync(string peerUrl, ulong memberId, string token, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, $"/members/promote/{memberId}", content: null, cancellationToken, token);
        return answer.Status switch
        {
            HttpStatusCode.OK => null,
            HttpStatusCode.NotFound => EtcdError.MemberNotFound,
            HttpStatusCode.RequestTimeout => EtcdError.Timeout,
            // This text contains the next one, so it is looked for first.
            HttpStatusCode.PreconditionFailed when answer.Text.Contains(EtcdError.LearnerNotReady.Message, StringComparison.Ordinal) => EtcdError.LearnerNotReady,
            HttpStatusCode.PreconditionFailed when answer.Text.Contains("can only promote a learner member", StringComparison.Ordinal) => EtcdError.MemberNotLearner,
            HttpStatusCode.InternalServerError => EtcdError.NotLeader,
            HttpStatusCode.Forbidden when CallerRefusals.Find(answer.Text) is { } refusal => refusal,
            _ => throw answer.Unexpected(),
        };
    }

    public async Task<PeerHash> HashKvAsync(string peerUrl, ulong clusterId, long revision, CancellationToken cancellationToken)
    {
        var question = new StringContent(revision == 0 ? "{}" : $$"""{"revision":{{revision}}}""", Encoding.UTF8, "application/json");
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, "/members/hashkv", question, cancellationToken, clusterId: clusterId);
        if (answer.Status == HttpStatusCode.OK)
            return answer.Json(static (json, _) => AnswerJson.Hash(json));
        EtcdError? refusal = answer.Text switch
        {
            "mvcc: required revision has been compacted" => EtcdError.Compacted,
            "mvcc: required revision is a future revision" => EtcdError.FutureRevision,
            "cluster ID mismatch" => EtcdError.ClusterIdMismatch,
            _ => throw answer.Unexpected(),
        };
        return new PeerHash(0, 0, 0, 0, refusal);
    }

    /// <returns>Null if that member does not manage certificates.</returns>
    public async Task<AuthorityReport?> OfferAuthorityAsync(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, ManagedEndpoints.AuthorityPath, Protobuf(offer), cancellationToken);
        return answer.Status == HttpStatusCode.NotFound ? null : answer.RequireOk().Message(AuthorityReport.Parser);
    }

    /// <returns>Null if that member runs without <c>--statefulset</c>.</returns>
    public async Task<JoinResponse?> AskToJoinAsync(string peerUrl, JoinRequest request, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Post, peerUrl, PodEndpoint.Path, Protobuf(request), cancellationToken);
        return answer.Status == HttpStatusCode.NotFound ? null : answer.RequireOk().Message(JoinResponse.Parser);
    }

    /// <summary>Asks a <see cref="WaitingPodListener"/> for its state. Null if another pod responds there.</summary>
    public async Task<string?> AskPodStateAsync(string peerUrl, CancellationToken cancellationToken)
    {
        string plain = $"http://{peerUrl.Split("://")[^1]}";
        PeerAnswer answer = await AskAsync(HttpMethod.Get, plain, PodEndpoint.Path, content: null, cancellationToken);
        return WaitingPodListener.StateIn(answer.RequireOk().Text, peerUrl);
    }

    public async Task<DatabaseCondition> ConditionAsync(string peerUrl, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, RepairEndpoints.ConditionPath, content: null, cancellationToken);
        return Enum.GetValues<DatabaseCondition>().Where(condition => RepairEndpoints.TextOf(condition) == answer.RequireOk().Text)
            .Cast<DatabaseCondition?>().FirstOrDefault() ?? throw answer.Unexpected();
    }

    public async Task<byte[]> WrappedKeyAsync(string peerUrl, CancellationToken cancellationToken) =>
        (await AskAsync(HttpMethod.Get, peerUrl, QuestionEndpoints.KeyPath, content: null, cancellationToken)).RequireOk().Body;

    public async Task<byte[]> ArchiveClaimAsync(string peerUrl, ulong clusterId, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, QuestionEndpoints.ArchivePath, content: null, cancellationToken);
        return answer.Status != HttpStatusCode.NotFound && answer.RequireOk().ClusterId == clusterId ? answer.Body : [];
    }

    public Task PingAsync(string peerUrl, ulong memberId, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Get, peerUrl, Connections.Prober.Path, async request =>
        {
            request.Headers.TryAddWithoutValidation(PeerHeaders.From, memberId.ToString("x"));
            using HttpResponseMessage response = await _dialer.Requests.SendAsync(request, cancellationToken);
            return (await PeerAnswer.ReadAsync(response, peerUrl + Connections.Prober.Path, cancellationToken)).RequireOk();
        }, cancellationToken);

    public async Task<Fitness?> FitnessAsync(string peerUrl, CancellationToken cancellationToken)
    {
        PeerAnswer answer = await AskAsync(HttpMethod.Get, peerUrl, QuestionEndpoints.FitnessPath, content: null, cancellationToken);
        return answer.Status == HttpStatusCode.NotFound ? null : answer.RequireOk().Json(static (json, _) => FitnessJson.Decode(json));
    }

    public Task<Stream> OpenDatabaseAsync(string peerUrl, ulong clusterId, ulong memberId, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Post, peerUrl, RepairEndpoints.DatabasePath, async request =>
        {
            request.Headers.TryAddWithoutValidation(PeerHeaders.ClusterId, clusterId.ToString("x"));
            request.Headers.TryAddWithoutValidation(PeerHeaders.From, memberId.ToString("x"));
            HttpResponseMessage response = await _dialer.Streams.SendAsync(request, cancellationToken);
            if (response.StatusCode == HttpStatusCode.OK)
                return await response.Content.ReadAsStreamAsync(cancellationToken); // Disposing the stream ends the response.
            using (response)
                throw (await PeerAnswer.ReadAsync(response, peerUrl + RepairEndpoints.DatabasePath, cancellationToken)).Unexpected();
        }, cancellationToken);

    public void Dispose() => _dialer.Dispose();

    private Task<PeerAnswer> AskAsync(
        HttpMethod method, string peerUrl, string path, HttpContent? content, CancellationToken cancellationToken, string token = "", ulong clusterId = 0) =>
        CallAsync(method, peerUrl, path, async request =>
        {
            request.Content = content;
            if (token.Length > 0)
                request.Headers.TryAddWithoutValidation("Authorization", token);
            if (clusterId != 0)
                request.Headers.TryAddWithoutValidation(PeerHeaders.ClusterId, clusterId.ToString("x"));
            // A pooled connection may have been made with a certificate whose CA is gone.
            HttpMessageInvoker client = path == ManagedEndpoints.AuthorityPath ? _dialer.Streams : _dialer.Requests;
            using HttpResponseMessage response = await client.SendAsync(request, cancellationToken);
            return await PeerAnswer.ReadAsync(response, peerUrl + path, cancellationToken);
        }, cancellationToken);

    private static async Task<T> CallAsync<T>(
        HttpMethod method, string peerUrl, string path, Func<HttpRequestMessage, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            using HttpRequestMessage request = PeerDialer.Request(method, peerUrl, path);
            return await call(request);
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or (IOException and not PeerCallException)
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // Cancelled, but not by the caller: the limit of the dial.
            throw new PeerCallException($"{method} {peerUrl}{path}: {PeerFailure.Describe(e)}", e);
        }
    }

    private static ByteArrayContent Protobuf(IMessage message)
    {
        var content = new ByteArrayContent(message.ToByteArray());
        content.Headers.ContentType = new("application/protobuf");
        return content;
    }

    private static LeaseStatus? ToStatus(LeaseInternalResponse response) =>
        response.LeaseTimeToLiveResponse is { TTL: >= 0 } lease
            ? new LeaseStatus(lease.TTL, lease.GrantedTTL, [.. lease.Keys.Select(static key => key.Memory)])
            : null;
}
