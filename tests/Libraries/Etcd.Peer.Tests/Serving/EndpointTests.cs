using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Etcd.Peer.Dialling;
using Etcd.Peer.Tests.Cluster;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Google.Protobuf;
using LeaseStatus = Etcd.Store.Lease.LeaseStatus;

namespace Etcd.Peer.Tests.Serving;

/// <summary>Every endpoint of the peer port, with the answers that etcd 3.4.23 and 3.5.30 were seen to give.</summary>
public sealed class EndpointTests : IAsyncLifetime
{
    private readonly HttpClient _client = new();
    private TestNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await TestNode.StartAsync(1);
        _node.Network.AddPeer(2, ["http://127.0.0.1:1"]);
        _node.Member.Removed.Add(0xdead);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("GET", "/nothing", 404, "404 page not found\n")]
    [InlineData("GET", "/health", 404, "404 page not found\n")]
    [InlineData("GET", "/metrics", 404, "404 page not found\n")]
    [InlineData("GET", "/raft/", 404, "404 page not found\n")]
    [InlineData("GET", "/raft/foo", 404, "404 page not found\n")]
    [InlineData("GET", "/members/", 404, "404 page not found\n")]
    [InlineData("GET", "/leases/", 404, "404 page not found\n")]
    [InlineData("GET", "/raft", 405, "Method Not Allowed\n", "POST")]
    [InlineData("GET", "/raft/snapshot", 405, "Method Not Allowed\n", "POST")]
    [InlineData("POST", "/raft/stream/message/2", 405, "Method Not Allowed\n", "GET")]
    [InlineData("POST", "/members", 405, "Method Not Allowed\n", "GET")]
    [InlineData("POST", "/members/hashkv", 405, "Method Not Allowed\n", "GET")]
    [InlineData("GET", "/members/promote/12", 405, "Method Not Allowed\n", "POST")]
    [InlineData("POST", "/version", 405, "Method Not Allowed\n", "GET")]
    [InlineData("POST", "/downgrade/enabled", 405, "Method Not Allowed\n", "GET")]
    [InlineData("DELETE", "/leases", 405, "Method Not Allowed\n")]
    [InlineData("GET", "/leases/internal", 405, "Method Not Allowed\n")]
    [InlineData("POST", "/raft", 412, "incompatible version\n")]
    [InlineData("POST", "/raft/snapshot", 412, "incompatible version\n")]
    [InlineData("GET", "/raft/stream/message/2", 412, "incompatible version\n")]
    [InlineData("POST", "/members/promote/abc", 404, "member abc not found in cluster\n")]
    [InlineData("POST", "/members/promote/-1", 404, "member -1 not found in cluster\n")]
    [InlineData("POST", "/members/promote/12", 404, "membership: ID not found\n")]
    public async Task Refusals_OfBareRequests_AreEtcds(string method, string path, int status, string text, string? allow = null)
    {
        using HttpResponseMessage response = await SendAsync(new HttpMethod(method), path);
        Assert.Equal((status, text), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
        Assert.Equal("text/plain; charset=utf-8", response.Content.Headers.ContentType!.ToString());
        Assert.Equal("nosniff", response.Headers.GetValues("X-Content-Type-Options").Single());
        Assert.Equal(allow, response.Content.Headers.Allow.SingleOrDefault());
    }

    [Theory]
    [InlineData("2.3.0", "3.0.0", "c1", "incompatible version\n")]
    [InlineData("", "3.0.0", "c1", "incompatible version\n")]
    [InlineData("3.5.30", "3.8.0", "c1", "incompatible version\n")]
    [InlineData("3.5.30", "3.0.0", "c2", "cluster ID mismatch\n")]
    [InlineData("3.5.30", "3.0.0", "00c1", "cluster ID mismatch\n")]
    [InlineData("3.5.30", "3.0.0", "", "cluster ID mismatch\n")]
    public async Task Compatibility_OfTheSender_IsChecked(string version, string minimum, string cluster, string text)
    {
        foreach ((HttpMethod method, string path) in new[] { (HttpMethod.Post, "/raft"), (HttpMethod.Post, "/raft/snapshot"), (HttpMethod.Get, "/raft/stream/msgapp/2") })
        {
            using HttpResponseMessage response = await SendAsync(
                method, path, null, ("X-Server-Version", version), ("X-Min-Cluster-Version", minimum), ("X-Etcd-Cluster-ID", cluster));
            Assert.Equal((412, text), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
            Assert.Equal("c1", response.Headers.GetValues("X-Etcd-Cluster-ID").Single());
        }
    }

    [Fact]
    public async Task Compatibility_VersionThatIsNone_ClosesTheConnection() =>
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(HttpMethod.Post, "/raft", null, ("X-Server-Version", "three")));

    [Theory]
    [InlineData("/raft/stream/elsewhere/2", 404, "invalid path\n")]
    [InlineData("/raft/stream/message/xyz", 404, "invalid from\n")]
    [InlineData("/raft/stream/message/", 404, "invalid from\n")]
    [InlineData("/raft/stream/message/dead", 410, "removed member\n")]
    [InlineData("/raft/stream/message/9", 404, "error sender not found\n")]
    [InlineData("/raft/stream/message/2", 412, "to field mismatch\n")]
    public async Task Stream_Refusals_ComeInEtcdsOrder(string path, int status, string text)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, [.. Signed(), ("X-Raft-To", "77")]);
        Assert.Equal((status, text), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
        Assert.Equal("3.7.1", response.Headers.GetValues("X-Server-Version").Single());
    }

    [Fact]
    public async Task Raft_Message_IsTaken()
    {
        byte[] message = MessageCodec.Encode(new Message { Type = MessageType.Vote, From = 2, To = 1, Term = 5 }, WireDialect.Gogo);
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft", message, Signed());
        Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
        Assert.Equal("c1", response.Headers.GetValues("X-Etcd-Cluster-ID").Single());
        Assert.Equal(5ul, Assert.Single(_node.Member.Received).Term);
    }

    [Fact]
    public async Task Raft_NotAMessage_IsRefused()
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft", "PUT"u8.ToArray(), Signed());
        Assert.Equal((400, "error unmarshalling raft message\n"), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Theory]
    [InlineData(MessageType.Hup)]
    [InlineData(MessageType.Snap)]
    [InlineData(MessageType.StorageAppend)]
    [InlineData((MessageType)99)]
    public async Task Raft_MessageThatMustNotTravel_NeverReachesTheMember(MessageType type)
    {
        byte[] message = MessageCodec.Encode(new Message { Type = type, From = 2, To = 1, Term = 5 }, WireDialect.Gogo);
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft", message, Signed());
        Assert.Equal((500, "error processing raft message\n"), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
        Assert.Empty(_node.Member.Received);
    }

    [Fact]
    public async Task Raft_MemberRefuses_IsAnError()
    {
        _node.Member.Refusal = MessageRefusal.NotForMe;
        byte[] message = MessageCodec.Encode(new Message { Type = MessageType.Vote, From = 2, To = 8, Term = 5 }, WireDialect.Gogo);
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft", message, Signed());
        Assert.Equal((500, "error processing raft message\n"), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Snapshot_OfAnotherMessageType_IsRefused()
    {
        byte[] message = MessageCodec.Encode(new Message { Type = MessageType.App, From = 2, To = 1 }, WireDialect.Gogo);
        using HttpResponseMessage wrong = await SendAsync(HttpMethod.Post, "/raft/snapshot", [0, 0, 0, 0, 0, 0, 0, (byte)message.Length, .. message], Signed());
        Assert.Equal((400, "wrong raft message type\n"), ((int)wrong.StatusCode, await wrong.Content.ReadAsStringAsync()));
        using HttpResponseMessage cut = await SendAsync(HttpMethod.Post, "/raft/snapshot", [0, 0, 0], Signed());
        Assert.Equal((400, "failed to decode raft message (unexpected EOF)\n"), ((int)cut.StatusCode, await cut.Content.ReadAsStringAsync()));
    }

    [Theory]
    [InlineData(600_000_000, "unexpected EOF")]
    [InlineData(3_000_000_000, "rafthttp: error limit exceeded")]
    public async Task Snapshot_WithALargeV2Store_IsReadUpTo2Gigabytes(long length, string error)
    {
        byte[] start = new byte[sizeof(long) + 1];
        BinaryPrimitives.WriteInt64BigEndian(start, length);
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft/snapshot", start, Signed());
        Assert.Equal($"failed to decode raft message ({error})\n", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Probing_TellsTheTime()
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/raft/probing");
        Assert.Matches("""^{"OK":true,"Now":"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z"}\n$""", await response.Content.ReadAsStringAsync());
        Assert.Equal("text/plain; charset=utf-8", response.Content.Headers.ContentType!.ToString());
    }

    [Fact]
    public async Task Members_AreListedAsGoWritesThem()
    {
        _node.Answers.Members =
        [
            new StoredMember(5) { PeerUrls = ["http://a:1"], Name = "a", ClientUrls = ["http://a:2"] },
            new StoredMember(ulong.MaxValue) { PeerUrls = ["http://b:1"], IsLearner = true },
        ];
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, "/members");
        Assert.Equal(
            """[{"id":5,"peerURLs":["http://a:1"],"name":"a","clientURLs":["http://a:2"]},{"id":18446744073709551615,"peerURLs":["http://b:1"],"isLearner":true}]""" + "\n",
            await response.Content.ReadAsStringAsync());
        Assert.Equal(("application/json", "c1"), (response.Content.Headers.ContentType!.ToString(), response.Headers.GetValues("X-Etcd-Cluster-ID").Single()));
        using var calls = new PeerCalls(TestNode.PatientOptions);
        PeerMembers read = await calls.MembersAsync(_node.Url, CancellationToken.None);
        Assert.Equal((0xc1ul, ulong.MaxValue, true), (read.ClusterId, read.Members[1].Id, read.Members[1].IsLearner));
    }

    [Fact]
    public async Task Fitness_ArrivesWhole_AndIsNullWithoutTheRoute()
    {
        var sent = new Server.Choosing.Fitness(
            -3, MayLead: true, TimeSpan.FromMilliseconds(200), TimeSpan.FromMicroseconds(7),
            new Dictionary<ulong, TimeSpan> { [ulong.MaxValue] = TimeSpan.FromMilliseconds(80) })
        {
            Millicores = 250,
        };
        _node.Answers.Fitness = sent;
        using var calls = new PeerCalls(TestNode.PatientOptions);
        using var withoutRoute = new SilentPeer("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        using var garbled = new SilentPeer("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");

        Server.Choosing.Fitness? read = await calls.FitnessAsync(_node.Url, CancellationToken.None);

        Assert.Equal(sent.RoundTrips, read!.RoundTrips);
        Assert.Equal(sent, read with { RoundTrips = sent.RoundTrips });
        Assert.Null(await calls.FitnessAsync(withoutRoute.Url, CancellationToken.None));
        await Assert.ThrowsAsync<PeerCallException>(() => calls.FitnessAsync(garbled.Url, CancellationToken.None));
    }

    [Fact]
    public async Task ArchiveClaim_OfAnotherClusterOrWithoutTheRoute_IsEmpty()
    {
        byte[] claim = [.. "{}"u8];
        _node.Answers.ArchiveClaim = claim;
        using var calls = new PeerCalls(TestNode.PatientOptions);
        using var withoutRoute = new SilentPeer("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        Assert.Equal(claim, await calls.ArchiveClaimAsync(_node.Url, TestNode.ClusterId, CancellationToken.None));
        Assert.Empty(await calls.ArchiveClaimAsync(_node.Url, TestNode.ClusterId + 1, CancellationToken.None));
        Assert.Empty(await calls.ArchiveClaimAsync(withoutRoute.Url, TestNode.ClusterId, CancellationToken.None));
    }

    [Fact]
    public async Task Version_HasAllThree()
    {
        _node.Answers.Versions = new PeerVersions("3.7.1", "not_decided");
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, "/version");
        Assert.Equal("""{"etcdserver":"3.7.1","etcdcluster":"not_decided","storage":"unknown"}""", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Version_OfOurs_ListsFeatures()
    {
        _node.Answers.Versions = new PeerVersions("3.7.1", "3.7.0") { Features = ["v2", "archive"] };
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, "/version");
        string json = await response.Content.ReadAsStringAsync();
        Assert.EndsWith(""":"unknown","features":["v2","archive"]}""", json, StringComparison.Ordinal);
        using var calls = new PeerCalls(TestNode.PatientOptions);
        Assert.Equal(["v2", "archive"], (await calls.VersionAsync(_node.Url, CancellationToken.None)).Features);
        _node.Answers.Versions = _node.Answers.Versions with { V2Index = 12 };
        Assert.Equal(12ul, (await calls.VersionAsync(_node.Url, CancellationToken.None)).V2Index);
    }

    [Theory]
    [InlineData("""{"etcdserver":"3.5.30"}""", null)]
    [InlineData("""{"etcdserver":"3.7.1","features":[]}""", "")]
    public void Version_OfAnotherProgramOrBuild_IsRead(string json, string? features)
    {
        using var document = JsonDocument.Parse(json);
        Assert.Equal(features, AnswerJson.Versions(document.RootElement).Features is { } read ? string.Join(',', read) : null);
    }

    [Fact]
    public async Task Promote_Results_AreMapped()
    {
        using var calls = new PeerCalls(TestNode.PatientOptions);
        foreach ((EtcdError? answer, int status, string text, EtcdError? seen) in new (EtcdError?, int, string, EtcdError?)[]
        {
            (null, 200, "[]\n", null),
            (EtcdError.MemberNotFound, 404, "membership: ID not found\n", EtcdError.MemberNotFound),
            (EtcdError.MemberNotLearner, 412, "membership: can only promote a learner member\n", EtcdError.MemberNotLearner),
            (EtcdError.LearnerNotReady, 412, "etcdserver: can only promote a learner member which is in sync with leader\n", EtcdError.LearnerNotReady),
            (EtcdError.PermissionDenied, 403, "etcdserver: permission denied\n", EtcdError.PermissionDenied),
            (EtcdError.NotLeader, 500, """{"message":"Internal Server Error"}""", EtcdError.NotLeader),
        })
        {
            _node.Answers.Promote = id => id == ulong.MaxValue ? answer : EtcdError.Corrupt;
            using HttpResponseMessage response = await SendAsync(HttpMethod.Post, $"/members/promote/{ulong.MaxValue}");
            Assert.Equal((status, text), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
            Assert.Equal(seen, await calls.PromoteAsync(_node.Url, ulong.MaxValue, "", CancellationToken.None));
        }
    }

    [Fact]
    public async Task HashKv_Answers_AreEtcds()
    {
        _node.Answers.Hash = static revision => revision switch
        {
            0 => new PeerHash(7, 1084519789, -1, 7),
            1 => new PeerHash(7, 0, 0, 0, EtcdError.Compacted),
            2 => new PeerHash(7, 4294967295, 2, 0),
            _ => new PeerHash(7, 0, 0, 0, EtcdError.FutureRevision),
        };
        Assert.Equal((200, """{"header":{"revision":7},"hash":1084519789,"compact_revision":-1,"hash_revision":7}"""), await HashAsync("{}"));
        Assert.Equal((200, """{"header":{"revision":7},"hash":4294967295,"compact_revision":2}"""), await HashAsync("""{"revision":2}"""));
        Assert.Equal((400, "mvcc: required revision has been compacted\n"), await HashAsync("""{"revision":1}"""));
        Assert.Equal((400, "mvcc: required revision is a future revision\n"), await HashAsync("""{"revision":99}"""));
        Assert.Equal((400, "error unmarshalling request\n"), await HashAsync("x"));
        Assert.Equal((400, "error unmarshalling request\n"), await HashAsync("[1]"));
        Assert.Equal((400, "error unmarshalling request\n"), await HashAsync("""{"revision":"1"}"""));
        Assert.Equal((400, "error unmarshalling request\n"), await HashAsync("""{"revision":""" + new string('1', 10_000) + "}"));
        Assert.Equal((412, "cluster ID mismatch\n"), await HashAsync("{}", ("X-Etcd-Cluster-ID", "1")));

        using var calls = new PeerCalls(TestNode.PatientOptions);
        Assert.Equal(new PeerHash(7, 1084519789, -1, 7), await calls.HashKvAsync(_node.Url, 0xc1, 0, CancellationToken.None));
        Assert.Equal(EtcdError.Compacted, (await calls.HashKvAsync(_node.Url, 0xc1, 1, CancellationToken.None)).Refusal);
        Assert.Equal(EtcdError.ClusterIdMismatch, (await calls.HashKvAsync(_node.Url, 0xc2, 0, CancellationToken.None)).Refusal);
    }

    [Fact]
    public async Task Leases_TheLargestBatch_IsAccepted()
    {
        _node.Answers.Renew = static _ => 60;
        using var calls = new PeerCalls(TestNode.PatientOptions);
        var batch = new LeaseBatchRequest { Calls = { Enumerable.Repeat(new LeaseCall { Id = -1, Renews = true }, 4000) } };

        LeaseBatchResponse? response = await calls.LeaseBatchAsync(_node.Url, batch, CancellationToken.None);

        Assert.Equal(Enumerable.Repeat(60L, 4000), response!.Results.Select(static result => result.Remaining));
    }

    [Fact]
    public async Task Leases_Answers_AreEtcds()
    {
        _node.Answers.Renew = static id => id switch { 1 => 60, 2 => 0, 3 => null, _ => throw new EtcdException(EtcdError.TimeoutWaitAppliedIndex) };
        _node.Answers.TimeToLive = static (id, keys) => id switch
        {
            1 => new PeerLease(Answered: true, new LeaseStatus(30, 60, keys ? ["a"u8.ToArray()] : [])),
            2 => new PeerLease(Answered: true, null),
            3 => default,
            _ => throw new EtcdException(EtcdError.TimeoutWaitAppliedIndex),
        };
        const string TooFarBehind = "waiting for node to catch up its applied index has timed out\n";
        Assert.Equal((200, new LeaseKeepAliveResponse { ID = 1, TTL = 60 }), await RenewAsync(1));
        Assert.Equal((404, "lease not found\n"), await PostAsync("/leases", new LeaseKeepAliveRequest { ID = 2 }));
        Assert.Equal((400, "not a primary lessor\n"), await PostAsync("/leases", new LeaseKeepAliveRequest { ID = 3 }));
        Assert.Equal((408, TooFarBehind), await PostAsync("/leases", new LeaseKeepAliveRequest { ID = 4 }));
        Assert.Equal((404, "lease not found\n"), await PostAsync("/leases/internal", Question(2)));
        Assert.Equal((500, "not a primary lessor\n"), await PostAsync("/leases/internal", Question(3)));
        Assert.Equal((408, TooFarBehind), await PostAsync("/leases/internal", Question(4)));
        Assert.Equal((400, "error unmarshalling request\n"), await TextAsync(await SendAsync(HttpMethod.Post, "/leases", [0xff])));
        Assert.Equal((413, "request body too large\n"), await TextAsync(await SendAsync(HttpMethod.Post, "/leases", new byte[65 * 1024])));

        using var calls = new PeerCalls(TestNode.PatientOptions);
        Assert.Equal((60L, 0L, null, null), (
            await calls.RenewLeaseAsync(_node.Url, 1, CancellationToken.None),
            await calls.RenewLeaseAsync(_node.Url, 2, CancellationToken.None),
            await calls.RenewLeaseAsync(_node.Url, 3, CancellationToken.None),
            await calls.RenewLeaseAsync(_node.Url, 4, CancellationToken.None)));
        PeerLease lease = await calls.LeaseTimeToLiveAsync(_node.Url, 1, withKeys: true, CancellationToken.None);
        Assert.Equal((30L, 60L, "a"), (lease.Status!.Value.RemainingSeconds, lease.Status.Value.GrantedSeconds, Encoding.UTF8.GetString(lease.Status.Value.Keys.Single().Span)));
        Assert.False((await calls.LeaseTimeToLiveAsync(_node.Url, 3, withKeys: false, CancellationToken.None)).Answered);
    }

    [Fact]
    public async Task DowngradeEnabled_Answers_AreEtcds()
    {
        Assert.Equal((200, "false"), await TextAsync(await SendAsync(HttpMethod.Get, "/downgrade/enabled")));
        _node.Answers.DowngradeEnabled = static () => true;
        Assert.Equal((200, "true"), await TextAsync(await SendAsync(HttpMethod.Get, "/downgrade/enabled")));
        _node.Answers.DowngradeEnabled = static () => throw new EtcdException(EtcdError.Timeout);
        Assert.Equal((500, "failed linearized read: etcdserver: request timed out\n"), await TextAsync(await SendAsync(HttpMethod.Get, "/downgrade/enabled")));
    }

    [Fact]
    public async Task Repair_Endpoints_NeedAQuorumAndTheCluster()
    {
        _node.Answers.Condition = static () => DatabaseCondition.Sending;
        Assert.Equal((200, "sending"), await TextAsync(await SendAsync(HttpMethod.Get, "/members/condition")));
        _node.Answers.Condition = static () => throw new EtcdException(EtcdError.Timeout);
        Assert.Equal(503, (await TextAsync(await SendAsync(HttpMethod.Get, "/members/condition"))).Item1);

        _node.Answers.Condition = static () => DatabaseCondition.Sound;
        _node.Answers.Database = static (id, target) => target.WriteAsync(Encoding.ASCII.GetBytes($"for {id}")).AsTask();
        Assert.Equal(405, (await TextAsync(await SendAsync(HttpMethod.Get, "/members/database"))).Item1);
        Assert.Equal(412, (await TextAsync(await SendAsync(HttpMethod.Post, "/members/database"))).Item1);
        Assert.Equal((200, "for 2"), await TextAsync(await SendAsync(HttpMethod.Post, "/members/database", [], Signed())));
        _node.Answers.Database = static (_, _) => throw new PeerCallException("busy");
        Assert.Equal((503, "busy\n"), await TextAsync(await SendAsync(HttpMethod.Post, "/members/database", [], Signed())));
    }

    [Fact]
    public async Task Database_WhenTheBarrierShowsThatAuthenticationIsOn_IsNotSent()
    {
        _node.Answers.Condition = () =>
        {
            _node.IsDataOpen = false;
            return DatabaseCondition.Sound;
        };

        Assert.Equal(403, (await TextAsync(await SendAsync(HttpMethod.Post, "/members/database", [], Signed()))).Item1);

        using var calls = new PeerCalls(_node.Options);
        Assert.Equal(DatabaseCondition.Withheld, await calls.ConditionAsync(_node.Url, CancellationToken.None));
    }

    [Fact]
    public async Task HashKv_ABodyWithoutEnd_IsRejectedAfterAFewKilobytes()
    {
        using var caller = new TcpClient();
        await caller.ConnectAsync(IPAddress.Loopback, _node.Port);
        string request =
            $"GET /members/hashkv HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n7ffffff0\r\n{new string(' ', 8192)}";

        await caller.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));

        using var response = new StreamReader(caller.GetStream());
        Assert.Equal("HTTP/1.1 400 Bad Request", await response.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task HashKv_ManyAtOnce_RunTwoAtATimeAndOffThePool()
    {
        int running = 0;
        var seen = new ConcurrentBag<(int Running, bool IsPool)>();
        _node.Answers.Hash = _ =>
        {
            seen.Add((Interlocked.Increment(ref running), Thread.CurrentThread.IsThreadPoolThread));
            Thread.Sleep(30);
            Interlocked.Decrement(ref running);
            return new PeerHash(1, 1, -1, 1);
        };

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => HashAsync("{}")));

        Assert.Equal(10, seen.Count);
        Assert.All(seen, static hash => Assert.True(hash is { Running: <= 2, IsPool: false }, $"{hash}"));
    }

    private static (string, string)[] Signed() =>
        [("X-Server-From", "2"), ("X-Server-Version", "3.5.30"), ("X-Min-Cluster-Version", "3.0.0"), ("X-Etcd-Cluster-ID", "c1"), ("X-PeerURLs", "http://127.0.0.1:1")];

    private static LeaseInternalRequest Question(long id) => new() { LeaseTimeToLiveRequest = new LeaseTimeToLiveRequest { ID = id } };

    private static async Task<(int, string)> TextAsync(HttpResponseMessage response)
    {
        using (response)
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<(int, string)> PostAsync(string path, IMessage message) => await TextAsync(await SendAsync(HttpMethod.Post, path, message.ToByteArray()));

    private async Task<(int, LeaseKeepAliveResponse)> RenewAsync(long id)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, "/leases", new LeaseKeepAliveRequest { ID = id }.ToByteArray());
        Assert.Equal("application/protobuf", response.Content.Headers.ContentType!.ToString());
        return ((int)response.StatusCode, LeaseKeepAliveResponse.Parser.ParseFrom(await response.Content.ReadAsByteArrayAsync()));
    }

    private async Task<(int, string)> HashAsync(string body, params (string, string)[] headers) =>
        await TextAsync(await SendAsync(HttpMethod.Get, "/members/hashkv", Encoding.UTF8.GetBytes(body), headers));

    private Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, byte[]? body = null, params (string Name, string Value)[] headers)
    {
        var request = new HttpRequestMessage(method, _node.Url + path);
        if (body is not null)
            request.Content = new ByteArrayContent(body);
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return _client.SendAsync(request);
    }
}
