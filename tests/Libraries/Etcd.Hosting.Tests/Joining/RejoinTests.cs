using System.Net;
using System.Text;
using Etcd.Client;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Files;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.TestKit;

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
    public async Task Member_WithAnEmptyKey_SaysHowItGetsANewOne()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        string key = cluster.PathOf("a", "ssl/peer-key.pem");
        await File.WriteAllTextAsync(key, "", Cancellation);

        BootException rejection = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("a"));

        Assert.EndsWith($"rm {key}", rejection.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_ThatKeepsLosingItsData_AsksForAnotherDisk()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await cluster.WipeAsync("b");
        // Ten losses for today, and ten for tomorrow in case the test runs at midnight.
        for (int i = 0; i < 20; i++)
            Directory.CreateDirectory(cluster.PathOf("b", $"data/member.lost-{DateTime.UtcNow.AddDays(i % 2):yyyyMMdd}T{i}"));

        BootException rejection = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("b"));

        Assert.StartsWith("replace the disk", rejection.Fix, StringComparison.Ordinal);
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

        Assert.Contains("etcdctl member replace b", off.Fix, StringComparison.Ordinal);
        Assert.NotEqual(former, Assert.Single(await cluster.MembersAsync(), static member => member.IsLearner).ID);
        string aside = Directory.GetDirectories(cluster.PathOf("b", "data"), "member.lost-*").Single();
        Assert.Equal(damaged, await File.ReadAllBytesAsync(Path.Combine(aside, "wal", Path.GetFileName(segment)), Cancellation));
        await cluster.UntilLoggedAsync("health check failed: this member has rejoined because its write-ahead log was damaged");
    }

    [Fact]
    public async Task Member_WithoutTheClustersData_DoesNotCallItsClientsRevoked()
    {
        await using var cluster = new ManagedCluster { Adjust = static _ => { } };
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");
        await cluster.AddAsync("c");
        await Wait.UntilAsync(async () => !(await cluster.MembersAsync()).Any(static member => member.IsLearner));
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));
        // Without a leader, b gets no data.
        await cluster.StopAsync("c");
        using EtcdClient root = cluster.RootOf("a");
        string atA = $"https://127.0.0.1:{cluster.PortsOf("a").Client}";
        await Wait.UntilAsync(async () => (await root.Maintenance.StatusAsync(atA, Cancellation)).Leader == 0);
        Task start = cluster.StartAsync("b");
        string[] files = [.. ((string[])["ca.pem", "client.pem", "client-key.pem"]).Select(name => cluster.PathOf("a", $"client/{name}"))];
        var options = new EtcdClientOptions
        {
            Endpoints = [$"https://127.0.0.1:{cluster.PortsOf("b").Client}"],
            RequestTimeout = TimeSpan.FromSeconds(1),
        };
        using var client = new EtcdClient(options.UseTls(files[0], files[1], files[2]));

        string failure = "";
        await Wait.UntilAsync(async () =>
        {
            failure = $"{await Record.ExceptionAsync(() => client.Kv.GetStringAsync("key", Cancellation))}";
            return !failure.Contains("refused", StringComparison.OrdinalIgnoreCase); // Until it listens.
        });

        Assert.NotEmpty(failure);
        Assert.DoesNotContain("revoked", failure, StringComparison.Ordinal);
        Assert.DoesNotContain("no connection available", failure, StringComparison.Ordinal); // It was not let in.
        await cluster.StartAsync("c");
        await start;
    }

    [Fact, SystemTest]
    public async Task EmbeddedMember_ThatFindsDamage_RepairsItselfWithoutItsHost()
    {
        await using var cluster = new ManagedCluster();
        cluster.Adjust = static options => options.Member.ScrubInterval = TimeSpan.FromMilliseconds(50);
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");
        await cluster.AddAsync("b");
        await Wait.UntilAsync(async () => !(await cluster.MembersAsync()).Any(static member => member.IsLearner));
        await cluster.AddAsync("c");
        using EtcdClient root = cluster.RootOf("c");
        string value = new('x', 20_000);
        await ManagedCluster.UntilSuccessAsync(() => root.Kv.PutAsync("key", value, Cancellation));
        string path = cluster.PathOf("c", "data/member/snap/db");
        using IFile database = RealFileSystem.Instance.OpenFile(path, FileOpenMode.ReadWrite);
        await Wait.UntilAsync(() =>
        {
            byte[] content = new byte[database.Length];
            database.Read(0, content);
            int at = content.AsSpan().IndexOf(Encoding.ASCII.GetBytes(value));
            if (at >= 0)
                database.Write(at + 10_000, "damage"u8);
            return Task.FromResult(cluster.Log.Contains("starting the member again", StringComparison.Ordinal));
        });

        Task<Exception?> stopped = cluster.ServerOf("c").Stopped;
        Task served = ManagedCluster.UntilSuccessAsync(async () => Assert.Equal(value, await root.Kv.GetStringAsync("key", Cancellation)));
        await await Task.WhenAny(served, stopped);

        Assert.False(stopped.IsCompleted, stopped.IsCompleted ? $"{await stopped}" : null);
        Assert.True(File.Exists(cluster.PathOf("c", "data/member/damaged.db")));
    }

    [Fact]
    public async Task Member_ThatWaitsForItsRepair_KeepsItsCertificatesValid()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        await File.WriteAllTextAsync(cluster.PathOf("b", "data/member/snap/db"), new string('x', 1 << 16), Cancellation);
        cluster.Adjust = static options => options.CertificateLifetime = TimeSpan.FromMinutes(1);
        Task start = cluster.StartAsync("b");
        await cluster.UntilLoggedAsync("no other member responds");

        File.Delete(cluster.PathOf("b", "ssl/peer.pem"));

        await Wait.UntilAsync(() => File.Exists(cluster.PathOf("b", "ssl/peer.pem")));
        await Task.WhenAll(cluster.StartAsync("a"), start).WaitAsync(TimeSpan.FromMinutes(1), Cancellation);
    }

    [Fact]
    public async Task Member_KilledBetweenItsRemovalAndItsReturn_ComesBackWithItsToken()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await cluster.WipeAsync("b");
        string file = cluster.PathOf("b", "ssl/member.state");
        MemberRecord record = MemberRecord.Read(file, ManagedFiles.Real)!;
        string token = "";
        await ManagedCluster.UntilSuccessAsync(async () => token = (await AskAsAsync(cluster, "b")).Token);
        (record with { Stage = MemberStage.Rejoining, Secret = token }).Write(file, ManagedFiles.Real);
        using EtcdClient root = cluster.RootOf("a");
        await root.Cluster.RemoveAsync(record.Id, Cancellation);

        JoinException stolen = await Assert.ThrowsAsync<JoinException>(() => cluster.JoinAsync("b", token, folder: "thief"));
        JoinException moved = await Assert.ThrowsAsync<JoinException>(() => AskAsAsync(cluster, "b", token, "https://127.0.0.9:1"));
        await cluster.StartAsync("b");

        Assert.Contains("is not for its peer URL", moved.Message, StringComparison.Ordinal);
        Assert.Contains("neither a token nor a peer certificate", stolen.Message, StringComparison.Ordinal);
        Assert.Equal(Invitation.Parse(token).MemberId, Assert.Single(await cluster.MembersAsync(), static member => member.IsLearner).ID);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "more than one loopback address")]
    public async Task Rejoin_FromAnotherAddressOrAsAnotherMember_IsRejectedAndRemovesNobody()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        ulong id = (await cluster.MembersAsync())[1].ID;
        await cluster.StopAsync("b");
        string token = "";
        await ManagedCluster.UntilSuccessAsync(async () => token = (await AskAsAsync(cluster, "b")).Token);

        foreach (string shown in (string[])["", token])
        {
            await RejectedAsync(AskAsAsync(cluster, "b", shown, from: "127.0.0.99"), "is not accepted from 127.0.0.99");
            await RejectedAsync(AskAsAsync(cluster, "b", shown, $"http://127.0.0.1:{cluster.PortsOf("b").Peer}"), "only under its own");
            await RejectedAsync(AskAsAsync(cluster, "b", shown, "https://127.0.0.1:1"), "only under its own");
        }
        await RejectedAsync(AskAsAsync(cluster, "b", token, certificateOf: "a"), "the token belongs to another member");
        // As a copy of the machine does, it issues itself a certificate with the other name and the same id.
        Directory.Delete(cluster.PathOf("b", "data"), recursive: true);
        string settings = cluster.PathOf("b", "etcd.yaml");
        File.WriteAllText(settings, File.ReadAllText(settings).Replace("name: 'b'", "name: 'd'", StringComparison.Ordinal));
        await RejectedAsync(cluster.StartAsync("b"), "not as d at");

        Assert.Equal(id, (await cluster.MembersAsync())[1].ID);
        await cluster.StopAsync("a");
        Assert.Matches(
            $"\"verb\":\"member.invite\".*\"certificate\":\"b\".*\"via\":\"peer\".*\"result\":\"OK\".*\"member\":\"{id:x}\"",
            File.ReadAllText(cluster.PathOf("a", "log/audit.log")));
    }

    [Fact]
    public async Task Rejoin_WithACertificateThatThePeerListenerRejects_IsRejected()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        cluster.Adjust = static options => options.PeerTls.Settings.AllowedCommonNames = ["a"];
        await cluster.StartAsync("a");

        await RejectedAsync(AskAsAsync(cluster, "b"), "client certificate authentication failed");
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
        await Wait.UntilAsync(async () => (await cluster.MembersAsync()).All(static member => !member.IsLearner));
        ulong former = (await cluster.MembersAsync())[0].ID;
        await cluster.StopAsync("c");
        using (EtcdClient writer = cluster.RootOf("a"))
            await ManagedCluster.UntilSuccessAsync(() => writer.Kv.PutAsync("k", "v", Cancellation));
        await cluster.StopAsync("b");
        await cluster.WipeAsync("a");

        Task[] starts = [cluster.StartAsync("c"), cluster.StartAsync("a")];
        await cluster.UntilLoggedAsync("does not vote or serve meanwhile error=the cluster has no quorum");
        Assert.False(Directory.Exists(cluster.PathOf("a", "data")));
        await Task.WhenAll([cluster.StartAsync("b"), .. starts]);

        using EtcdClient root = cluster.RootOf("a");
        await ManagedCluster.UntilSuccessAsync(() => root.Kv.GetAsync("k", Cancellation));
        Assert.NotNull(await root.Kv.GetAsync("k", Cancellation));
        Assert.DoesNotContain(former, (await cluster.MembersAsync()).Select(static member => member.ID));
    }

    private static async Task RejectedAsync(Task attempt, string error) =>
        Assert.Contains(error, (await Assert.ThrowsAsync<JoinException>(() => attempt)).Message, StringComparison.Ordinal);

    /// <summary>One request to a, with that member's certificate.</summary>
    private static Task<JoinResponse> AskAsAsync(
        ManagedCluster cluster, string name, string token = "", string? url = null, string from = "127.0.0.1", string? certificateOf = null)
    {
        string folder = cluster.PathOf(certificateOf ?? name, "ssl");
        var peer = new ManagedPair(EtcdRole.Peer, $"{folder}/peer.pem", $"{folder}/peer-key.pem", name, []);
        byte[] pin = AuthorityFolder.Read(cluster.PathOf(name, "ca"), ManagedFiles.Real).Current.Peer.Pin;
        var client = new JoinClient([$"127.0.0.1:{cluster.PortsOf("a").Peer}"], [pin], JoinChannel.IdentityOf(peer), TimeProvider.System)
        {
            Source = new PeerSource(IPAddress.Parse(from)),
        };
        url ??= $"https://127.0.0.1:{cluster.PortsOf(name).Peer}";
        return client.AskAsync(new JoinRequest { Token = token, Name = name, PeerUrls = { url } }, Cancellation);
    }
}
