using Etcd.Api.Admission;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Health;
using Etcd.Foundation.Sharing;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;
using Token = (string Name, string Value);

namespace Etcd.Api.Tests.Security;

/// <summary>A limit hits the user who has caused it (docs/operate/sharing.md).</summary>
public sealed class ShareTests
{
    private const int QuotaBytes = 8 << 20;
    private const string GrantPath = "/etcdserverpb.Lease/LeaseGrant";

    private static readonly string s_value = new('v', 50_000);

    [Theory]
    [InlineData("hog/", "other/", "other/k")]
    [InlineData("", "hog/other/", "hog/other/k")] // Inside the range of the careless user.
    [InlineData("hog/", "", "other/k")] // Around it.
    [InlineData("hog/", "hog/", "hog/other")] // The same keys.
    public async Task Put_OneUserFillsTheDatabase_OnlyThatUserIsRejected(string hogs, string others, string otherKey)
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        (Token hog, Token other) = (await AddWriterAsync(server, "hog", hogs), await AddWriterAsync(server, "other", others));

        GrpcStatus rejection = await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/{n}", s_value), hog));

        Assert.Equal(StatusCode.ResourceExhausted, rejection.Code);
        Assert.Matches("^etcdserver: the rest of the database is kept for other users: user hog holds .* MB and may hold", rejection.Message);
        Assert.InRange(server.Server.Member.Kv.SizeOf([0], [0]).Bytes, QuotaBytes / 2, QuotaBytes * 0.9);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put(otherKey, s_value), other));
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("hog/by-root", s_value), server.Root));
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(RangePath, Get("hog/0"), hog));
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(DeletePath, Delete("hog/0"), hog));
        Assert.Empty(server.Server.Member.Alarms.Get(AlarmType.None));
        Assert.StartsWith("user hog holds", Assert.Single(ProblemsOf(server)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_AUserAtItsShare_IsNamedOnlyToRoot()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/{n}", s_value), hog));

        string forAll = await server.Server.Http.GetStringAsync("/metrics");
        server.Server.Http.DefaultRequestHeaders.Add("Authorization", server.Root.Value);
        string forRoot = await server.Server.Http.GetStringAsync("/metrics");

        Assert.Contains("\netcd_server_share_rejections_total{resource=\"database\"} 1\n", forAll, StringComparison.Ordinal);
        Assert.DoesNotContain("hog", forAll, StringComparison.Ordinal);
        Assert.Contains("\netcd_server_share_ratio{holder=\"hog\",resource=\"database\"} ", forRoot, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Put_HistoryFillsTheShare_WorksAgainAfterACompaction()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        Task<GrpcStatus> PutAsync(int _) => server.Client.StatusAsync(TxnPath, Txn(Op(Put("hog/k", s_value))), hog);
        Assert.Contains("user hog", (await RepeatAsync(PutAsync)).Message, StringComparison.Ordinal);

        var compaction = new CompactionRequest { Revision = server.Server.Member.Kv.CurrentRevision, Physical = true };
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(CompactPath, compaction, server.Root));

        await Wait.UntilAsync(() => ProblemsOf(server).Count == 0, "the warning ends");
        Assert.Equal(GrpcStatus.Ok, await PutAsync(0));
    }

    [Fact]
    public async Task Delete_AllTheSmallKeysOfAFullShare_RaisesNoAlarm()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        await RepeatAsync(n => server.Client.StatusAsync(
            TxnPath, Txn([.. Enumerable.Range(100 * n, 100).Select(static key => Op(Put($"hog/{key:D100}", "")))]), hog));

        var all = new DeleteRangeRequest { Key = Bytes("hog/"), RangeEnd = Bytes("hog0") };
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(DeletePath, all, hog));
        server.Server.Member.Backend.Hash(); // This commits.

        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("app/a"), server.Ann));
    }

    [Fact]
    public async Task Put_IntoTheRangesOfOthers_GivesNoFurtherShare()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        await Task.WhenAll(AddWriterAsync(server, "x", "hog/x/"), AddWriterAsync(server, "y", "hog/y/"));
        await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/x/{n}", s_value), hog));
        server.Server.Member.Backend.Hash(); // This commits.
        await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/x/more/{n}", s_value), hog));

        foreach (string key in new[] { "hog/y/k", "hog/k" })
            Assert.Contains("user hog", (await server.Client.StatusAsync(PutPath, Put(key, new string('v', 200_000)), hog)).Message);
    }

    [Fact]
    public async Task Put_ASmallerUserRunsAway_TheLargerSteadyOneGoesOn()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        (Token hog, Token steady) = (await AddWriterAsync(server, "hog", "hog/"), await AddWriterAsync(server, "steady", "steady/"));
        for (int n = 0; n < 95; n++)
            Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put($"steady/{n}", s_value), steady));

        await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/{n}", s_value), hog));

        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("steady/more", s_value), steady));
        Assert.StartsWith("user hog holds", Assert.Single(ProblemsOf(server)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Share_WritesThatAreNotCommitted_CountAgainstTheirUser_AndHardlyAgainstAnother()
    {
        var room = new Room(Free: 1000, Margin: 400) { Unseen = 900 };

        Assert.Equal(540, room.SeenBy(held: 900).ShareOf(held: 900));
        Assert.Equal(495, room.SeenBy(held: 10).ShareOf(held: 10));
    }

    [Fact]
    public void Share_OfAUserThatIsOverItAtTheStart_LeavesAnEighthOfTheRoom()
    {
        var calm = new CalmShare();

        Assert.Equal(36_000, calm.Raise(held: 35_000, share: 34_000, new Room(Free: 8000)));
        Assert.Equal(36_000, calm.Raise(held: 36_000, share: 34_000, new Room(Free: 7000)));
    }

    [Fact]
    public async Task Put_BesideAnApplicationThatOnlyReads_RaisesNoAlarm()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        await server.AddUserAsync("reader", role: "reader");
        var read = new Permission { PermType = Permission.Types.Type.Read, Key = Bytes("app/a") };
        await server.ManageAsync("RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = "reader", Perm = read });

        GrpcStatus rejection = await RepeatAsync(_ => server.Client.StatusAsync(PutPath, Put("app/a", s_value), server.Ann));

        Assert.Contains("user ann", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Holdings_TwoInnerRangesOverlap_CountTheirCommonKeysOnce()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        Token wide = await AddWriterAsync(server, "wide", "w/");
        foreach ((string user, string key, string end) in new[] { ("left", "w/a", "w/n"), ("right", "w/k", "w/t") })
        {
            await server.AddUserAsync(user, role: user);
            var range = new Permission { PermType = Permission.Types.Type.Write, Key = Bytes(key), RangeEnd = Bytes(end) };
            await server.ManageAsync("RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = user, Perm = range });
        }

        await server.Client.StatusAsync(PutPath, Put("w/m", s_value), server.Root);
        await server.Client.StatusAsync(PutPath, Put("w/z"), wide);

        Assert.Equal(server.Server.Member.Kv.SizeOf("w/z"u8, []), server.Server.Member.Holdings.Of("wide"));
    }

    [Fact]
    public async Task Put_TheOnlyApplication_MayFillTheDatabase()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);

        GrpcStatus rejection = await RepeatAsync(_ => server.Client.StatusAsync(PutPath, Put("app/a", s_value), server.Ann));

        Assert.Equal(EtcdError.NoSpace.Message, rejection.Message);
    }

    [Fact]
    public async Task Put_TheCarelessUserWasRemoved_ItsKeysCountForNobody()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(WithQuota);
        (Token hog, Token other) = (await AddWriterAsync(server, "hog", "hog/"), await AddWriterAsync(server, "other", "other/"));
        await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"hog/{n}", s_value), hog));

        await server.ManageAsync("UserDelete", new AuthUserDeleteRequest { Name = "hog" });

        Assert.Empty(ProblemsOf(server));
        Assert.Contains("user other", (await RepeatAsync(n => server.Client.StatusAsync(PutPath, Put($"other/{n}", s_value), other))).Message);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("app/a"), server.Ann));
    }

    [Fact]
    public async Task Grant_OneUserLeaksLeases_OnlyThatUserIsRejected()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(static options => options with { HeapBytes = 3 << 20 });
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        var grant = new LeaseGrantRequest { TTL = 3600 };

        GrpcStatus rejection = await RepeatAsync(_ => server.Client.StatusAsync(GrantPath, grant, hog));

        Assert.Contains("the memory for keys and leases is kept for other users: user hog", rejection.Message, StringComparison.Ordinal);
        Assert.Contains("leases", Assert.Single(ProblemsOf(server)).Cause, StringComparison.Ordinal);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(GrantPath, grant, server.Ann));
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("app/a"), server.Ann));
    }

    [Fact]
    public async Task Watch_OneUserLeaksWatches_OnlyThatUserIsRejected_AndStillReads()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(static options => options with { HeapBytes = 8 << 20 });
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        (IStreamCall<IMessage, WatchResponse> watch, WatchResponse response) = await server.WatchAsync("hog/k", "", hog);
        var create = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("hog/" + new string('k', 2000)) } };

        while (!response.Canceled)
        {
            await watch.WriteAsync(create, CancellationToken.None);
            response = (await watch.ReadAsync(CancellationToken.None))!;
        }

        Assert.Contains("ResourceExhausted desc = etcdserver: the rest of the memory for connections and watches", response.CancelReason);
        Assert.False((await server.WatchAsync("app/a", "", server.Ann)).Answer.Canceled);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(RangePath, Get("hog/k"), hog));
    }

    [Fact]
    public async Task Connect_OneUserLeaksConnections_IsToldWhy_AndHoldsNoMore()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(static options => options with { HeapBytes = 8 << 20 });
        Token hog = await AddWriterAsync(server, "hog", "hog/");
        List<GrpcChannel> leaked = [];
        Task<GrpcStatus> ConnectAsync(Token user, string key)
        {
            leaked.Add(new GrpcChannel(new GrpcTarget("127.0.0.1", server.Server.Http.BaseAddress!.Port), new GrpcChannelOptions()));
            return new ApiClient(leaked[^1]).StatusAsync(RangePath, Get(key), user);
        }

        GrpcStatus rejection = await RepeatAsync(_ => ConnectAsync(hog, "hog/k"));
        for (int i = 0; i < 50; i++)
            await ConnectAsync(hog, "hog/k");

        Assert.Contains("connections and watches is kept for other users: user hog", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(GrpcStatus.Ok, await ConnectAsync(server.Ann, "app/a"));
        Assert.Equal(GrpcStatus.Ok, await new ApiClient(leaked[0]).StatusAsync(RangePath, Get("hog/k"), hog));
        IStreamCall<IMessage, LeaseKeepAliveResponse> renewals =
            await new ApiClient(leaked[0]).OpenAsync<LeaseKeepAliveResponse>("/etcdserverpb.Lease/LeaseKeepAlive", hog);
        await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = 7 }, CancellationToken.None);
        Assert.Equal(7, (await renewals.ReadAsync(CancellationToken.None))!.ID);
        leaked.ForEach(static channel => channel.Dispose());
        await Wait.UntilAsync(() => ProblemsOf(server).Count == 0, "the closed connections count no more");
    }

    [Fact]
    public async Task Connect_ClientsWithAWrongPasswordAreLeaked_OthersStillGetIn()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(static options => options with { HeapBytes = 8 << 20 });
        var target = new GrpcTarget("127.0.0.1", server.Server.Http.BaseAddress!.Port);
        GrpcChannel[] channels = [.. Enumerable.Range(0, 150).Select(_ => new GrpcChannel(target, new GrpcChannelOptions()))];
        var login = new AuthenticateRequest { Name = "ann", Password = "former" };

        foreach (GrpcChannel leaked in channels[1..])
            await new ApiClient(leaked).StatusAsync(SecuredServer.Auth + "Authenticate", login);

        Assert.Equal(GrpcStatus.Ok, await new ApiClient(channels[0]).StatusAsync(RangePath, Get("app/a"), server.Ann));
        Array.ForEach(channels, static channel => channel.Dispose());
    }

    [Fact]
    public async Task Put_BeyondAQuota_IsRejectedForEverybody_AndOtherKeysAreNot()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        server.Api.Quotas.Use([new PrefixQuota("a/", Bytes: 200_000, Keys: null), new PrefixQuota("a/few/", Bytes: null, Keys: 2)]);
        TxnRequest createOrUpdate = Txn(Op(Put("a/few/1")));
        createOrUpdate.Failure.Add(Op(Put("a/few/1")));

        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("a/few/0")));
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(TxnPath, createOrUpdate));
        Assert.EndsWith("prefix a/few/ has 2 keys and may have 2; delete keys", (await server.Client.StatusAsync(PutPath, Put("a/few/2"))).Message);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("a/few/0")));
        GrpcStatus rejection = await RepeatAsync(_ => server.Client.StatusAsync(PutPath, Put("a/k", s_value)));

        Assert.Contains("prefix a/ holds 150 kB, 100 kB of it history, and may hold 200 kB", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(PutPath, Put("b/k", s_value)));
        server.Api.Quotas.Use([new PrefixQuota("a/", Bytes: 10, Keys: null)]);
        Assert.Equal(StatusCode.ResourceExhausted, (await server.Client.StatusAsync(PutPath, Put("a/few/0"))).Code);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(DeletePath, Delete("a/k")));
    }

    private static MemberOptions WithQuota(MemberOptions options) =>
        options with { Backend = options.Backend with { QuotaBackendBytes = QuotaBytes } };

    private static IReadOnlyList<HealthProblem> ProblemsOf(SecuredServer server) =>
        server.Server.Member.Health.Run().Single(static result => result.Check == "shares").Problems;

    /// <returns>The first status that is not OK.</returns>
    private static async Task<GrpcStatus> RepeatAsync(Func<int, Task<GrpcStatus>> call)
    {
        for (int n = 0; n < 20_000; n++)
        {
            if (await call(n) is { IsOk: false } status)
                return status;
        }
        return GrpcStatus.Ok;
    }

    private static async Task<Token> AddWriterAsync(SecuredServer server, string name, string prefix)
    {
        Token token = await server.AddUserAsync(name, role: name);
        (string key, string end) = prefix.Length == 0 ? ("\0", "\0") : (prefix, EndOf(prefix));
        await server.ManageAsync("RoleGrantPermission", new AuthRoleGrantPermissionRequest
        {
            Name = name,
            Perm = new Permission { PermType = Permission.Types.Type.Readwrite, Key = Bytes(key), RangeEnd = Bytes(end) },
        });
        return token;
    }
}
