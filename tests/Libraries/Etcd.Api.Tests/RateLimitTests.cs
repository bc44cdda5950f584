using Etcd.Api.Admission;
using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

public sealed class RateLimitTests
{
    /// <summary>One request, and the next long after any test.</summary>
    private const double Once = 0.001;

    [Fact]
    public void Allowance_LetsASecondsWorthPass_ThenNamesTheLongestWait()
    {
        var allowance = new Allowance(new RateLimit { RequestsPerSecond = 4, BytesPerSecond = 100 });
        for (int i = 0; i < 4; i++)
        {
            Assert.Null(allowance.FindShortage(now: 50));
            allowance.Charge(now: 50, requests: 1, bytes: 0, keys: 1000);
        }
        Assert.Equal(("4 requests per second", 0), allowance.FindShortage(now: 50));
        allowance.Charge(now: 50, requests: 0, bytes: 1000, keys: 0);
        Assert.Equal(("100 bytes per second", 7), allowance.FindShortage(now: 52));
        Assert.Null(allowance.FindShortage(now: 59.001));
    }

    [Fact]
    public async Task Prefix_CountsItsOwnKeys_InEveryKindOfRange()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.Client.CallAsync<TxnResponse>(TxnPath, Txn(Op(Put("a")), Op(Put("b/1")), Op(Put("b/2")), Op(Put("b/3")), Op(Put("c"))));
        var rule = new LimitRule(new RateLimit { Prefix = "b/" });
        long? KeysOf(string key, string end, long limit = 0) =>
            rule.KeysOf("", RequestOpKind.Txn, Txn(Op(Txn(Op(new RangeRequest(Get(key)) { RangeEnd = Bytes(end), Limit = limit })))).ToByteArray(), server.Member.Kv);

        Assert.Equal([3, 3, 2, 1, 2, 1], [KeysOf("\0", "\0"), KeysOf("a", "z"), KeysOf("b/2", "\0"), KeysOf("a", "b/2"), KeysOf("a", "z", limit: 2), KeysOf("b/9", "")]);
        Assert.All([KeysOf("a", "b/"), KeysOf("b0", "\0"), KeysOf("b", "")], Assert.Null);
    }

    [Fact]
    public async Task Request_BeyondTheRate_HasNoEffect_AndIsToldWhenToComeBack()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        server.Api.Limits.Use([new RateLimit { Prefix = "a", RequestsPerSecond = Once }]);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("a1"));

        GrpcStatus refusal = await server.Client.StatusAsync(PutPath, Put("a2"));
        Assert.Equal(StatusCode.ResourceExhausted, refusal.Code);
        Assert.StartsWith("etcdserver: too many requests: the limit is 0.001 requests per second under a; try again in 1", refusal.Message, StringComparison.Ordinal);
        using var json = new StringContent("""{"key":"YQ=="}""");
        using HttpResponseMessage answer = await server.Http.PostAsync("/v3/kv/put", json);
        Assert.Equal(429, (int)answer.StatusCode);
        Assert.InRange(answer.Headers.RetryAfter!.Delta!.Value.TotalSeconds, 900, 1000);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("b"));

        server.Api.Limits.Use([]);
        Assert.Single((await server.Client.CallAsync<RangeResponse>(RangePath, GetPrefix("a"))).Kvs);
    }

    [Fact]
    public async Task Answers_CountAsBytes()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.Client.CallAsync<PutResponse>(PutPath, Put("a", new string('v', 100_000)));
        server.Api.Limits.Use([new RateLimit { BytesPerSecond = 100 }]);
        await server.Client.CallAsync<RangeResponse>(RangePath, Get("a"));
        Assert.Equal(StatusCode.ResourceExhausted, (await server.Client.StatusAsync(RangePath, Get("b"))).Code);
    }

    [Theory]
    [InlineData("ann", StatusCode.Ok, StatusCode.Ok)]
    [InlineData("*", StatusCode.Ok, StatusCode.ResourceExhausted)]
    [InlineData(null, StatusCode.ResourceExhausted, StatusCode.ResourceExhausted)]
    public async Task User_SaysWhoSharesARate_AndDeniedRequestsUseNoneOfIt(string? user, StatusCode rootsFirst, StatusCode rootsSecond)
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        secured.Server.Api.Limits.Use([new RateLimit { User = user, RequestsPerSecond = Once }]);
        async Task<StatusCode> GetAsync(string key, params (string, string)[] caller) => (await secured.Client.StatusAsync(RangePath, Get(key), caller)).Code;

        Assert.Equal([StatusCode.InvalidArgument, StatusCode.PermissionDenied], [await GetAsync("app/a"), await GetAsync("secret", secured.Ann)]);
        Assert.Equal([StatusCode.Ok, StatusCode.ResourceExhausted], [await GetAsync("app/a", secured.Ann), await GetAsync("app/a", secured.Ann)]);
        Assert.Equal([rootsFirst, rootsSecond], [await GetAsync("app/a", secured.Root), await GetAsync("app/a", secured.Root)]);
    }
}
