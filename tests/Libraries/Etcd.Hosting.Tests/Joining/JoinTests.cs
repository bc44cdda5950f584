using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Client;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Joining;

public sealed class JoinTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [OnlyOn(OsKind.Linux, "the audit log")]
    public async Task TwoMembers_JoinAtOnceAndStartLater_AreLearnersWithTheClustersSettings()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync("--certificate-lifetime=48h");
        string[] tokens = [await cluster.InviteAsync("b"), await cluster.InviteAsync("c")];

        await Task.WhenAll(cluster.JoinAsync("b", tokens[0]), cluster.JoinAsync("c", tokens[1]));
        await Task.WhenAll(cluster.StartAsync("b"), cluster.StartAsync("c"));

        await Wait.UntilAsync(async () => (await cluster.MembersAsync()).All(static member => member.Name.Length > 0));
        Assert.Equal(
            [("a", false), ("b", true), ("c", true)], (await cluster.MembersAsync()).Select(static one => (one.Name, one.IsLearner)));
        Assert.Equal((TimeSpan.FromHours(48), 4), (cluster.OptionsOf("c").CertificateLifetime, cluster.OptionsOf("c").Member.MaxLearners));
        Assert.NotEqual(
            File.ReadAllText(cluster.PathOf("a", "client/client-key.pem")), File.ReadAllText(cluster.PathOf("b", "client/client-key.pem")));
        await cluster.StopAsync("a");
        string audit = File.ReadAllText(cluster.PathOf("a", "log/audit.log"));
        Assert.Matches("\"verb\":\"member.invite\",\"user\":\"root\".*\"name\":\"b\"", audit);
        Assert.Matches("\"verb\":\"member.join\".*\"result\":\"OK\".*\"name\":\"c\"", audit);
        Assert.DoesNotContain("etcd1-", audit + cluster.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task BadTokens_AreRejectedAndLeaveNothingBehind()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b"), expired = await cluster.InviteAsync("b", ttlMs: 1);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > Invitation.Parse(expired).Expires);

        await RejectedAsync(cluster.JoinAsync("b", expired), "the token expired at");
        await RejectedAsync(cluster.JoinAsync("b", token[..^9]), "cut off");
        await RejectedAsync(cluster.JoinAsync("c", token, folder: "b"), "the token is for the name b, not for c");
        await RejectedAsync(cluster.JoinAsync("b", Invitation.Parse(token).ToToken(new byte[32])), "not from this cluster");
        await RejectedAsync(AskAsync(token, static request => request.Name = "c"), "the token is for the name b, not for c");
        await RejectedAsync(AskAsync(token, static request => request.Token = ""), "neither a token nor a peer certificate");
        await RejectedAsync(AskAsync(token, static request => request.PeerUrls[0] = "nowhere"), "the peer URL is not valid");
        await RejectedAsync(AskAsync(token, static request => request.PeerUrls[0] = "https://[::1]:1"), "is an IPv6 loopback address");
        await RejectedAsync(AskAsync(token, static request => request.PeerUrls[0] = "http://127.0.0.1:1"), "is not an https URL");
        string taken = $"https://127.0.0.1:{cluster.PortsOf("a").Peer}";
        await RejectedAsync(AskAsync(token, request => request.PeerUrls[0] = taken), "is the peer URL of the member a");
        await RejectedAsync(AskAsync(token, clock: new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(2))), "ahead of the member's");
        await RejectedAsync(AskAsync(token, clock: new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(-4000))), "behind the member's");

        Assert.Single(await cluster.MembersAsync());
        Assert.Empty(Directory.GetFileSystemEntries(cluster.PathOf("b")));
        await cluster.JoinAsync("b", token);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "the audit log")]
    public async Task Rejections_OfOneCaller_GetOneLineAndACount()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");

        for (int i = 0; i < 6; i++)
            await RejectedAsync(AskAsync(token, static request => request.Token = "x"), "that is not a token");
        await cluster.StopAsync("a");

        Assert.Single(cluster.Log.Split('\n'), static line => line.StartsWith("rejected a join request", StringComparison.Ordinal));
        Assert.Contains(
            "rejected further requests at the peer port verb=member.join remote-addr=127.0.0.1", cluster.Log, StringComparison.Ordinal);
        string[] audit = [.. File.ReadLines(cluster.PathOf("a", "log/audit.log")).Where(static line => line.Contains("member.join"))];
        Assert.Equal(2, audit.Length);
        Assert.Contains("\"count\":\"5\"", audit[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Member_ThatStallsOrDisconnectsAfterTheHandshake_IsNoResponse(bool stalls)
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new JoinClient([listener.LocalEndpoint.ToString()!], [new byte[32]], null, TimeProvider.System);
        Task asking = client.AskAsync(new JoinRequest(), Cancellation);

        using TcpClient caller = await listener.AcceptTcpClientAsync(Cancellation);
        await using var tls = new SslStream(caller.GetStream());
        var pair = new ManagedPair(EtcdRole.Peer, cluster.PathOf("a", "ssl/peer.pem"), cluster.PathOf("a", "ssl/peer-key.pem"), "", []);
        await tls.AuthenticateAsServerAsync(new() { ServerCertificateContext = JoinChannel.IdentityOf(pair) }, Cancellation);
        if (!stalls)
            caller.Close();

        Assert.True(Assert.IsType<JoinException>(await RejectedAsync(asking, "no member responds")).IsTemporary);
    }

    [Theory]
    [InlineData("etcd1-ab_c-d", "\"etcd1-ab_c-d\"")]
    [InlineData("etcd1-ab_c-d", " 'etcd1-ab\r\n  _c-d'\n")]
    [InlineData("etcd1-ab_c-d", "\u201cetcd1-ab\u200b_c\u00a0-d\u201d")]
    [InlineData("etcd1-ab_c-d", "`etcd1-ab\\", "_c-d`", "")]
    [InlineData(null, "etcd1-ab", "etcd1-cd")]
    [InlineData(null, "b", "etcd1-ab")]
    [InlineData(null, "''")]
    public void Token_AsItIsPasted_IsFound(string? token, params string[] words) => Assert.Equal(token, PastedToken.From(words));

    [Fact]
    public async Task EtcdctlEnv_OfTheFirstMember_FollowsTheVoters()
    {
        await using var cluster = new ManagedCluster { Adjust = static options => options.Member.Autopilot.StableAfter = TimeSpan.Zero };
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");
        string a = $"https://127.0.0.1:{cluster.PortsOf("a").Client}", b = $"https://127.0.0.1:{cluster.PortsOf("b").Client}";

        await cluster.JoinAsync("b", $"\"{(await cluster.InviteAsync("b")).Insert(70, "\n ")}\"");
        await cluster.StartAsync("b");
        await UntilEndpointsAsync($"{a},{b}");
        using EtcdClient root = cluster.RootOf("a");
        ulong id = (await cluster.MembersAsync())[1].ID;
        await ManagedCluster.UntilSuccessAsync(() => root.Cluster.RemoveAsync(id, Cancellation));
        await UntilEndpointsAsync(a);

        Task UntilEndpointsAsync(string urls) => Wait.UntilAsync(
            () => Task.FromResult(File.ReadLines(cluster.PathOf("a", "etcdctl.env")).Contains(OperatorEndpoints.LineOf(urls.Split(',')))));
    }

    [Theory, SystemTest]
    [InlineData("https://[::1]:1", false, "https://[::1]:1,https://b:1")]
    [InlineData("https://[::1]:1", true, "https://[::1]:1,https://b:1")]
    [InlineData("https://balancer:1", false, "https://balancer:1")]
    public void EtcdctlEnv_AfterAnUpdate_GivesTheShellTheMembersUnlessItWasEdited(string before, bool isPackaged, string after)
    {
        using var folder = new TempDirectory();
        var endpoints = new OperatorEndpoints(folder.Combine("it's here/client"));
        Directory.CreateDirectory(folder.Combine("it's here"));
        string text = $"{OperatorEndpoints.LineOf([before])}\n{(isPackaged ? endpoints.ReadingLine : "")}\n";
        File.WriteAllText(endpoints.SettingsFile, text);

        endpoints.Update(["https://[::1]:1", "https://b:1"]);

        string[] arguments = ["-c", ". \"$0\"; printenv ETCDCTL_ENDPOINTS", endpoints.SettingsFile];
        using Process shell =
            Process.Start(new ProcessStartInfo("/bin/sh", arguments) { UseShellExecute = false, RedirectStandardOutput = true })!;
        Assert.Equal(after, shell.StandardOutput.ReadToEnd().TrimEnd());
        Assert.True(!isPackaged || File.ReadAllText(endpoints.SettingsFile) == text);
    }

    [Fact]
    public async Task OneToken_UsedTwiceAtOnce_AdmitsOne()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");

        Task[] joins = [cluster.JoinAsync("b", token, "first"), cluster.JoinAsync("b", token, "second")];

        await RejectedAsync(Task.WhenAll(joins), "the token has been used");
        Assert.Equal(1, joins.Count(static join => join.IsCompletedSuccessfully));
        Member learner = Assert.Single(await cluster.MembersAsync(), static member => member.IsLearner);
        await RejectedAsync(AskAsync(token, request => request.PeerUrls[0] = learner.PeerURLs[0]), "the token has been used");
        using EtcdClient root = cluster.RootOf("a");
        await root.Cluster.RemoveAsync(learner.ID, Cancellation);
        await RejectedAsync(cluster.JoinAsync("b", token, "third"), "the token has been used");
    }

    [Fact]
    public async Task Join_KilledAfterTheClusterAccepted_CanBeRepeated()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        Directory.CreateDirectory(cluster.PathOf("b", "ssl"));
        new MemberRecord(MemberStage.Preparing, 0, []) { Secret = "mine" }
            .Write(cluster.PathOf("b", "ssl/member.state"), ManagedFiles.Real);
        await AskAsync(token, request =>
            (request.PeerUrls[0], request.Attempt) = ($"https://127.0.0.1:{cluster.PortsOf("b").Peer}", ByteString.CopyFromUtf8("mine")));

        await cluster.JoinAsync("b", token);
        await cluster.JoinAsync("b", token);
        await cluster.StartAsync("b");

        Assert.Equal(2, (await cluster.MembersAsync()).Length);
        await RejectedAsync(cluster.JoinAsync("b", token), "holds the data of a member");
    }

    [Theory]
    [InlineData("etcd.yaml")]
    [InlineData("ssl/peer.pem")]
    [InlineData("client/client-key.pem")]
    public async Task Join_FailsAfterTheClusterAccepted_RemovesItsLearner_AndOnlyThatMachineCanRepeatIt(string blocked)
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");

        await FailJoinAsync(cluster, token, blocked);
        await FailJoinAsync(cluster, token, blocked);

        await RejectedAsync(cluster.JoinAsync("b", token, "other"), "the token has been used");
        await cluster.JoinAsync("b", token);
        await RejectedAsync(cluster.JoinAsync("b", token, "other"), "the token has been used");
        string report = await cluster.SetUpAsync("join", "b", "b", token, "--write-out=json");
        Assert.Contains($"{(await cluster.MembersAsync()).Single(static one => one.IsLearner).ID:x}", report, StringComparison.Ordinal);
        Assert.Contains("Unchanged", await cluster.SetUpAsync("join", "b", "b", token, "--if-needed"), StringComparison.Ordinal);
        await cluster.StartAsync("b");
        await Wait.UntilAsync(async () => (await cluster.MembersAsync()).Count(static member => member.Name.Length > 0) == 2);
    }

    [Fact]
    public async Task Join_RepeatedAfterItsTokenWasWithdrawn_IsRejected()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        await FailJoinAsync(cluster, token);
        using EtcdClient root = cluster.RootOf("a");

        Assert.Single((await root.Cluster.WithdrawInvitationsAsync("b", Cancellation)).Invitations);

        await RejectedAsync(cluster.JoinAsync("b", token), "was withdrawn");
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));
    }

    [Fact]
    public async Task Join_RepeatedAfterItsTokenHasExpired_IsRejected()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b", ttlMs: 30_000);
        await FailJoinAsync(cluster, token);

        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > Invitation.Parse(token).Expires);

        await RejectedAsync(cluster.JoinAsync("b", token), "the token expired at");
    }

    [Fact]
    public async Task Join_RepeatedAfterAnOperatorRemovedItsLearner_IsRejected()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        await AskAsync(token);
        await AskAsync(token, static request => request.Cancels = true);
        JoinResponse welcome = await AskAsync(token);
        using EtcdClient root = cluster.RootOf("a");

        await root.Cluster.RemoveAsync(welcome.MemberId, Cancellation);

        await RejectedAsync(AskAsync(token, static request => request.Cancels = true), "has not added a learner");
        await RejectedAsync(AskAsync(token), "the token has been used");
    }

    [Fact]
    public async Task Newcomer_ThatNamesNoVersion_GetsNoKeys()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");

        await RejectedAsync(AskAsync(token, static request => request.AuthorityVersion = 0), "runs a release that is too old");

        Assert.Single(await cluster.MembersAsync());
    }

    [Fact]
    public async Task Join_FailsWithoutHavingSeenItsWelcome_RemovesItsLearner()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        Directory.CreateDirectory(cluster.PathOf("b", "ssl"));
        new MemberRecord(MemberStage.Preparing, 0, []) { Secret = "mine" }
            .Write(cluster.PathOf("b", "ssl/member.state"), ManagedFiles.Real);
        await AskAsync(token, static request => request.Attempt = ByteString.CopyFromUtf8("mine"));

        await RejectedAsync(cluster.JoinAsync("b", token), "the token has been used");

        Assert.Single(await cluster.MembersAsync());
        await cluster.JoinAsync("b", token);
    }

    [Fact]
    public async Task Cancellation_ByAnotherHolderOfTheToken_OrOfAMemberThatHasStarted_RemovesNothing()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        Directory.CreateDirectory(cluster.PathOf("b", "ssl"));
        new MemberRecord(MemberStage.Preparing, 0, []) { Secret = "mine" }
            .Write(cluster.PathOf("b", "ssl/member.state"), ManagedFiles.Real);
        await cluster.JoinAsync("b", token);

        await RejectedAsync(CancelAsync("another"), "has not added a learner");
        await cluster.StartAsync("b");
        await Wait.UntilAsync(async () => (await cluster.MembersAsync()).All(static member => member.Name.Length > 0));
        await RejectedAsync(CancelAsync("mine"), "has not added a learner");

        Assert.Equal(2, (await cluster.MembersAsync()).Length);

        Task CancelAsync(string attempt) =>
            AskAsync(token, request => (request.Cancels, request.Attempt) = (true, ByteString.CopyFromUtf8(attempt)));
    }

    [Fact]
    public async Task Invitation_ForATakenName_ReplacesOnlyAMemberThatIsDown()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string early = await cluster.InviteAsync("b");
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"), "never-started");
        await RejectedAsync(cluster.JoinAsync("b", early), "a member called b has joined since the token was made");
        await cluster.AddAsync("b");
        ulong first = (await cluster.MembersAsync()).Single(static member => member.IsLearner).ID;

        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(() => cluster.InviteAsync("b")) is EtcdClientException running
            && running.Description.StartsWith("b is a member of the cluster and is running", StringComparison.Ordinal));
        await cluster.WipeAsync("b");
        await ManagedCluster.UntilSuccessAsync(() => cluster.InviteAsync("b"));
        await cluster.AddAsync("b");

        Assert.NotEqual(first, (await cluster.MembersAsync()).Single(static member => member.IsLearner).ID);
    }

    [Fact]
    public async Task Server_OfAnotherCluster_GetsNoToken()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await using ManagedCluster other = await ManagedCluster.StartNewAsync();
        Invitation invitation =
            Invitation.Parse(await cluster.InviteAsync("b")) with { Addresses = [$"127.0.0.1:{other.PortsOf("a").Peer}"] };

        await RejectedAsync(cluster.JoinAsync("b", invitation.ToToken(new byte[32])), "a certificate of the pinned CA");

        Assert.DoesNotContain("rejected a join request", other.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_ThatShowsThePinnedCaWithoutBeingCertifiedByIt_GetsNoByte()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.InitAsync("other");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Invitation invitation = Invitation.Parse(await cluster.InviteAsync("b")) with { Addresses = [listener.LocalEndpoint.ToString()!] };
        Task join = cluster.JoinAsync("b", invitation.ToToken(new byte[32]));

        using TcpClient caller = await listener.AcceptTcpClientAsync(Cancellation);
        await using var tls = new SslStream(caller.GetStream());
        var pair = new ManagedPair(
            EtcdRole.Peer, cluster.PathOf("other", "ssl/peer.pem"), cluster.PathOf("other", "ssl/peer-key.pem"), "", []);
        await tls.AuthenticateAsServerAsync(new() { ServerCertificateContext = JoinChannel.IdentityOf(pair) }, Cancellation);
        string authorities =
            File.ReadAllText(cluster.PathOf("a", "ssl/peer-ca.pem")) + File.ReadAllText(cluster.PathOf("other", "ssl/peer-ca.pem"));
        await JoinChannel.SendAsync(tls, new JoinGreeting { Authorities = authorities }, Cancellation);

        await RejectedAsync(join, "did not prove");
        Assert.Equal(0, await tls.ReadAsync(new byte[1], Cancellation));
    }

    [Fact]
    public async Task JoinConnection_LeadsToNoOtherRoute()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        using var caller = new TcpClient();
        await caller.ConnectAsync(IPAddress.Loopback, cluster.PortsOf("a").Peer, Cancellation);
        await using var tls = new SslStream(caller.GetStream(), false, static (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = JoinChannel.ServerName }, Cancellation);
        await JoinChannel.ReceiveAsync(tls, JoinGreeting.Parser, Cancellation);

        await tls.WriteAsync("GET /members HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(), Cancellation);

        await Assert.ThrowsAnyAsync<IOException>(() => tls.ReadExactlyAsync(new byte[1], Cancellation).AsTask());
    }

    [Fact]
    public async Task Learners_BeyondTheLimit_AreRejectedWithTheCommandThatMakesRoom()
    {
        await using var cluster = new ManagedCluster { Adjust = static options => options.Member.MaxLearners = 1 };
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));

        BootException rejection = await RejectedAsync(AskAsync(await cluster.InviteAsync("c")), "the number of learners is limited to 1");

        Assert.Contains($"etcdctl member remove {(await cluster.MembersAsync())[0].ID:x}", rejection.Fix, StringComparison.Ordinal);
    }

    /// <summary>Go's etcd 3.5 would reject a second learner when it applies the change, and differ from the others from then on.</summary>
    [Fact, SystemTest]
    public async Task GosEtcd_RunsOnTheseFiles_AndLimitsTheClusterToOneLearner()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        // A cluster that this server begins has a version that 3.5 cannot join.
        using (ServerProcess first = StartGo(cluster.PathOf("a", "etcd.yaml")))
            await first.WaitForTextAsync("cluster version is updated");
        await cluster.StartAsync("a");
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));
        using ServerProcess go = StartGo(cluster.PathOf("b", "etcd.yaml"));
        await cluster.UntilLoggedAsync("capabilities of all members all-run-this-program=False");

        await RejectedAsync(AskAsync(await cluster.InviteAsync("c")), "runs Go's etcd");

        Invitation atGo = Invitation.Parse(await cluster.InviteAsync("c")) with { Addresses = [$"127.0.0.1:{cluster.PortsOf("b").Peer}"] };
        await RejectedAsync(AskAsync(atGo.ToToken(new byte[32])), "did not prove");
    }

    private static async Task<BootException> RejectedAsync(Task attempt, string error)
    {
        BootException rejection = await Assert.ThrowsAnyAsync<BootException>(() => attempt);
        Assert.Contains(error, rejection.Message, StringComparison.Ordinal);
        Assert.NotEmpty(rejection.Fix);
        return rejection;
    }

    /// <summary>Makes a join of b fail after the cluster has accepted it, with a folder in the place of a file that it writes.</summary>
    private static async Task FailJoinAsync(ManagedCluster cluster, string token, string blocked = "ssl/peer.pem")
    {
        Directory.CreateDirectory(cluster.PathOf("b", blocked));
        await RejectedAsync(cluster.JoinAsync("b", token), Path.GetFileName(blocked));
        Assert.Single(await cluster.MembersAsync());
        Directory.Delete(cluster.PathOf("b", blocked));
    }

    /// <summary>One request, without the checks and the retries of <c>etcd join</c>.</summary>
    private static Task<JoinResponse> AskAsync(string token, Action<JoinRequest>? change = null, TimeProvider? clock = null)
    {
        var invitation = Invitation.Parse(token);
        var request = new JoinRequest { Token = token, Name = invitation.Name, PeerUrls = { "https://127.0.0.1:1" } };
        request.AuthorityVersion = ClusterAuthority.Version;
        change?.Invoke(request);
        return new JoinClient(invitation.Addresses, [invitation.Pin], null, clock ?? TimeProvider.System).AskAsync(request, Cancellation);
    }

    private static ServerProcess StartGo(string configFile) => new(RealTool.RequireEtcd35("etcd"), "--config-file", configFile);
}
