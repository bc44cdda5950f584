using System.Net;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Requests for many keys on a member that has memory for one of them at a time.</summary>
public sealed class KeyCostTests
{
    private const int Keys = 4000;

    [Fact]
    public async Task Deletion_TooLargeForTheMemory_WorksInParts()
    {
        await using ApiServer server = await StartAsync();
        static TxnRequest DeleteUpTo(string end) => Txn(Op(new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes(end) }));
        await server.Client.AssertRefusedAsync(EtcdError.DeletionTooLarge, TxnPath, DeleteUpTo("l"));
        Assert.Equal(Keys, server.Member.Kv.KeyCount);
        await server.Client.CallAsync<TxnResponse>(TxnPath, DeleteUpTo("k3"));
        await server.Client.CallAsync<TxnResponse>(TxnPath, DeleteUpTo("l"));
        Assert.Equal(0, server.Member.Kv.KeyCount);
    }

    [Fact]
    public async Task Deletion_OfFewLongKeys_CountsTheirLength()
    {
        await using ApiServer server = await ApiServer.StartAsync(clients: Heaps.WithWork(500_000));
        foreach (int[] keys in Enumerable.Range(0, 300).Chunk(100))
            await server.Client.CallAsync<TxnResponse>(TxnPath, Txn([.. keys.Select(static key => Op(Put($"k{key:000}".PadRight(3000))))]));
        static TxnRequest DeleteUpTo(string end) => Txn(Op(new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes(end) }));
        await server.Client.AssertRefusedAsync(EtcdError.DeletionTooLarge, TxnPath, DeleteUpTo("l"));
        await server.Client.CallAsync<TxnResponse>(TxnPath, DeleteUpTo("k020"));
        Assert.Equal(280, server.Member.Kv.KeyCount);
    }

    [Fact]
    public async Task Lists_OfAnOlderRevision_CountKeysThatAreDeleted()
    {
        await using ApiServer server = await StartAsync();
        var past = new RangeRequest(GetPrefix("k")) { Revision = server.Member.Kv.CurrentRevision };
        foreach (string end in (string[])["k3", "l"])
            await server.Client.CallAsync<TxnResponse>(TxnPath, Txn(Op(new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes(end) })));
        await server.Client.AssertRefusedAsync(EtcdError.AnswerTooLarge, TxnPath, Txn([.. Enumerable.Repeat(Op(past), 10)]));
        Assert.Equal(Keys, (await server.Client.CallAsync<RangeResponse>(RangePath, past)).Kvs.Count);
        Assert.Equal(1111, server.Member.Kv.CountKeys("k2"u8, "k3"u8, withDeleted: true));
    }

    [Fact]
    public async Task Lists_MoreThanFit_AreAllAnswered()
    {
        await using ApiServer server = await StartAsync();
        RangeResponse[] answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => server.Client.CallAsync<RangeResponse>(RangePath, new RangeRequest(GetPrefix("k")) { KeysOnly = true })));
        Assert.All(answers, static answer => Assert.Equal(Keys, answer.Kvs.Count));
    }

    [Fact]
    public async Task Txn_TooLargeForTheMemory_IsRefusedBeforeItWrites()
    {
        await using ApiServer server = await StartAsync();
        await server.Client.AssertRefusedAsync(EtcdError.AnswerTooLarge, TxnPath, Txn([Op(Put("written")), .. Enumerable.Repeat(Op(GetPrefix("k")), 10)]));
        Assert.Empty((await server.Client.CallAsync<RangeResponse>(RangePath, Get("written"))).Kvs);
        TxnRequest pages = Txn([.. Enumerable.Repeat(Op(new RangeRequest(GetPrefix("k")) { Limit = 100 }), 10)]);
        Assert.All((await server.Client.CallAsync<TxnResponse>(TxnPath, pages)).Responses, static page => Assert.Equal(100, page.ResponseRange.Kvs.Count));
    }

    [Fact]
    public async Task Txn_ThatWritesTooMuchAgain_IsRefusedBeforeItWrites()
    {
        await using ApiServer server = await ApiServer.StartAsync(clients: Heaps.WithWork(500_000));
        string[] keys = ["a", "b", "c", "d"];
        foreach (string key in keys)
            await server.Client.CallAsync<PutResponse>(PutPath, Put(key, new string('v', 90_000)));
        RequestOp[] again = [.. keys.Select(static key => Op(new PutRequest { Key = Bytes(key), IgnoreValue = true }))];

        await server.Client.AssertRefusedAsync(EtcdError.KeptValuesTooLarge, TxnPath, Txn(again));

        Assert.Equal(2 + keys.Length, (await server.Client.CallAsync<TxnResponse>(TxnPath, Txn(again[..2]))).Header.Revision);
    }

    [Fact]
    public async Task Txn_OfTooManyNestedReads_IsRefused()
    {
        await using ApiServer server = await ApiServer.StartAsync(clients: Heaps.WithWork(500_000));
        static TxnRequest Reads(int each) => Txn([.. Enumerable.Repeat(Op(Txn([.. Enumerable.Repeat(Op(Get("k")), each)])), each)]);

        await server.Client.AssertRefusedAsync(EtcdError.AnswerTooLarge, TxnPath, Reads(40));

        Assert.Equal(20, (await server.Client.CallAsync<TxnResponse>(TxnPath, Reads(20))).Responses.Count);
    }

    [Fact]
    public async Task Roles_CountAsData_AndLargeOnesAreListedInTurn()
    {
        const string Auth = "/etcdserverpb.Auth/";
        await using ApiServer server = await ApiServer.StartAsync(
            configure: static options => options with { HeapBytes = Heaps.WithState(1_000_000) }, clients: Heaps.WithWork(1));
        var grant = new AuthRoleGrantPermissionRequest { Name = "r", Perm = new() { Key = Bytes(new string('k', 200_000)) } };
        await server.Client.CallAsync<AuthRoleAddResponse>(Auth + "RoleAdd", new AuthRoleAddRequest { Name = "r" });
        await server.Client.CallAsync<AuthRoleGrantPermissionResponse>(Auth + "RoleGrantPermission", grant);

        await server.Client.AssertRefusedAsync(EtcdError.MemoryFull, Auth + "RoleGrantPermission", grant);
        await server.Client.AssertRefusedAsync(EtcdError.MemoryFull, Auth + "UserAdd", new AuthUserAddRequest { Name = "u", Password = "p" });
        AuthRoleGetResponse[] answers = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => server.Client.CallAsync<AuthRoleGetResponse>(Auth + "RoleGet", new AuthRoleGetRequest { Role = "r" })));
        Assert.All(answers, answer => Assert.Equal([grant.Perm], answer.Perm));

        await server.Client.CallAsync<AuthRoleDeleteResponse>(Auth + "RoleDelete", new AuthRoleDeleteRequest { Role = "r" });
        Assert.False(server.Member.IsMemoryFull);
    }

    [Fact]
    public async Task Client_ThatDoesNotRead_LosesItsAnswerWhenAnotherListWaits()
    {
        MemoryAccountant memory = Heaps.WithWork(Keys * 200);
        await using ApiServer server = await StartAsync(memory);
        await server.Client.CallAsync<LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = 1, TTL = 600 });
        await server.Client.CallAsync<PutResponse>(PutPath, new PutRequest(Put(new string('a', 100_000))) { Lease = 1 });
        byte[] message = GetPrefix("k").ToByteArray();
        using var request = new HttpRequestMessage(HttpMethod.Post, RangePath)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([0, 0, 0, 0, (byte)message.Length, .. message]) { Headers = { ContentType = new("application/grpc") } },
        };
        using HttpResponseMessage stalled = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        var keysOfLease = new LeaseTimeToLiveRequest { ID = 1, Keys = true };
        Assert.Single((await memory.TickUntilAsync(
            server.Client.CallAsync<LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", keysOfLease))).Keys);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
        Assert.Equal(Keys, (await server.Client.CallAsync<RangeResponse>(RangePath, GetPrefix("k"))).Kvs.Count);
    }

    private static async Task<ApiServer> StartAsync(MemoryAccountant? clients = null)
    {
        ApiServer server = await ApiServer.StartAsync(clients: clients ?? Heaps.WithWork(Keys * 200));
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(100))
            await server.Client.CallAsync<TxnResponse>(TxnPath, Txn([.. keys.Select(static key => Op(Put($"k{key}", new string('v', 200))))]));
        return server;
    }
}
