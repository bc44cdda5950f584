using Etcd.Client;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Tests.Joining;

public sealed class RejoinTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task LoneMember_Wiped_DoesNotStartEmpty()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.WipeAsync("a");

        BootException rejection = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("a"));

        Assert.Contains("it is the only member, and does not start without its data", rejection.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(cluster.PathOf("a", "data")));
    }

    [Fact]
    public async Task LoneMember_WipedAndItsRecordDamaged_DoesNotStartEmpty()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.WipeAsync("a");
        await File.WriteAllTextAsync(cluster.PathOf("a", "ssl/member.state"), "etcd-mem", Cancellation);

        await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("a"));

        Assert.False(Directory.Exists(cluster.PathOf("a", "data")));
    }

    [Fact]
    public async Task RemovedMember_Wiped_DoesNotComeBack()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await cluster.WipeAsync("b");
        using EtcdClient root = cluster.RootOf("a");
        await root.Cluster.RemoveAsync((await cluster.MembersAsync())[1].ID, Cancellation);

        JoinException rejection = await Assert.ThrowsAsync<JoinException>(() => cluster.StartAsync("b"));

        Assert.Contains("is no longer a member", rejection.Message, StringComparison.Ordinal);
        Assert.Single(await cluster.MembersAsync());
    }

    [Fact]
    public async Task Member_WithADamagedLog_KeepsItAndRejoinsUnlessThatIsSwitchedOff()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        ulong former = (await cluster.MembersAsync())[1].ID;
        await cluster.StopAsync("b");
        string segment = Directory.GetFiles(cluster.PathOf("b", "data/member/wal"), "*.wal").Single();
        byte[] damaged = await File.ReadAllBytesAsync(segment, Cancellation);
        damaged[damaged.AsSpan().IndexOf("peerURLs"u8)] ^= 0x11;
        await File.WriteAllBytesAsync(segment, damaged, Cancellation);

        cluster.Adjust = static options => options.Member.RepairsItself = false;
        BootException off = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("b"));
        cluster.Adjust = static _ => { };
        await cluster.StartAsync("b");

        Assert.Contains("etcdctl member replace b", off.Cure, StringComparison.Ordinal);
        Assert.NotEqual(former, Assert.Single(await cluster.MembersAsync(), static member => member.IsLearner).ID);
        string aside = Directory.GetDirectories(cluster.PathOf("b", "data"), "member.lost-*").Single();
        Assert.Equal(damaged, await File.ReadAllBytesAsync(Path.Combine(aside, "wal", Path.GetFileName(segment)), Cancellation));
    }

    [Fact]
    public async Task Member_KilledBetweenItsRemovalAndItsReturn_ComesBackWithItsToken()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await cluster.WipeAsync("b");
        string file = cluster.PathOf("b", "ssl/member.state");
        MemberRecord record = MemberRecord.Read(file)!;
        var peer = new ManagedPair(EtcdRole.Peer, cluster.PathOf("b", "ssl/peer.pem"), cluster.PathOf("b", "ssl/peer-key.pem"), "b", []);
        byte[] pin = AuthorityFolder.Read(cluster.PathOf("b", "ca")).Current.Peer.Pin;
        var client = new JoinClient([.. Inviter.AddressesOf(record.Peers)], [pin], JoinChannel.IdentityOf(peer), TimeProvider.System);
        string token = "";
        await ManagedCluster.UntilSuccessAsync(async () => token = (await client.AskAsync(new() { Name = "b" }, Cancellation)).Token);
        (record with { Stage = MemberStage.Rejoining, Secret = token }).Write(file);
        using EtcdClient root = cluster.RootOf("a");
        await root.Cluster.RemoveAsync(record.Id, Cancellation);

        JoinException stolen = await Assert.ThrowsAsync<JoinException>(() => cluster.JoinAsync("b", token, folder: "thief"));
        await cluster.StartAsync("b");

        Assert.Contains("neither a token nor a peer certificate", stolen.Message, StringComparison.Ordinal);
        Assert.Equal(Invitation.Parse(token).MemberId, Assert.Single(await cluster.MembersAsync(), static member => member.IsLearner).ID);
    }

    [Fact]
    public async Task Members_WipedAtOnce_RejoinOneAfterTheOther()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await Task.WhenAll(cluster.AddAsync("b"), cluster.AddAsync("c"));
        Member[] before = await cluster.MembersAsync();
        await Task.WhenAll(cluster.WipeAsync("b"), cluster.WipeAsync("c"));
        await cluster.StartAsync("b");
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);

        Task second = cluster.StartAsync("c", stopping.Token);
        await cluster.UntilLoggedAsync("is rejoining, and members rejoin one at a time");
        await stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Assert.Equal([true, false, true], before.Zip(await cluster.MembersAsync(), static (was, now) => was.ID == now.ID));
    }

    /// <summary>The other way round, the wiped member and one that lags would elect a leader without the write.</summary>
    [Fact]
    public async Task FirstMember_WipedWhileAnotherIsDown_WaitsForTheQuorumAndLosesNoWrite()
    {
        await using var cluster = new ManagedCluster { Adjust = static options => options.Member.Autopilot.StableAfter = TimeSpan.Zero };
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");
        await Task.WhenAll(cluster.JoinAsync("b", await cluster.InviteAsync("b")), cluster.JoinAsync("c", await cluster.InviteAsync("c")));
        await Task.WhenAll(cluster.StartAsync("b"), cluster.StartAsync("c"));
        await ManagedCluster.UntilAsync(async () => (await cluster.MembersAsync()).All(static member => !member.IsLearner));
        ulong former = (await cluster.MembersAsync())[0].ID;
        await cluster.StopAsync("c");
        using (EtcdClient writer = cluster.RootOf("a"))
            await ManagedCluster.UntilSuccessAsync(() => writer.Kv.PutAsync("k", "v", Cancellation));
        await cluster.StopAsync("b");
        await cluster.WipeAsync("a");

        Task[] starts = [cluster.StartAsync("c"), cluster.StartAsync("a")];
        await cluster.UntilLoggedAsync("does not vote or serve meanwhile the cluster has no quorum");
        Assert.False(Directory.Exists(cluster.PathOf("a", "data")));
        await Task.WhenAll([cluster.StartAsync("b"), .. starts]);

        using EtcdClient root = cluster.RootOf("a");
        await ManagedCluster.UntilSuccessAsync(() => root.Kv.GetAsync("k", Cancellation));
        Assert.NotNull(await root.Kv.GetAsync("k", Cancellation));
        Assert.DoesNotContain(former, (await cluster.MembersAsync()).Select(static member => member.ID));
    }
}
