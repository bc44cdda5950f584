using System.Net;
using System.Text.RegularExpressions;
using Etcd.Client;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Tests.Joining;
using Etcd.Peer;
using Etcd.Peer.Serving;
using Etcd.Server.Peers;
using Etcd.TestKit;
using Etcd.Tls;

namespace Etcd.Hosting.Tests;

/// <summary>Who may call what at the peer port.</summary>
public sealed partial class PeerPortTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void EveryRoute_IsInTheManualWithItsRight()
    {
        string section = File.ReadAllText(Path.Combine(Golden.Root, "../../docs/secure/security.md")).Split("\n## The peer port\n\n")[1];
        string[][] rows = [.. section.Split("\n\n").First(static block => block.StartsWith("| Route", StringComparison.Ordinal))
            .Split('\n').Skip(2).Select(static row => row.Split('|', StringSplitOptions.TrimEntries))];

        IEnumerable<string> documented = rows.SelectMany(static row => RouteName().Matches(row[1]).Select(name => $"{name}: {row[2]}"));

        IEnumerable<string> declared = PeerRoute.All.Select(static route => $"`{route.Path}`: {TextOf(route.Right)}")
            .Concat(JoinRoute.All.Select(static route => $"*{route.Name}*: {TextOf(route.Rights)}"));
        Assert.Equal(declared.Order(StringComparer.Ordinal), documented.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("http://10.0.0.1:2379", "", "10.0.0.1", "10.0.0.9", true)]
    [InlineData("http://0.0.0.0:2379", "", "10.0.0.1", "10.0.0.9", true)]
    [InlineData("https://10.0.0.1:2379", "--auto-tls", "10.0.0.1", "10.0.0.9", true)]
    [InlineData("http://127.0.0.1:2379", "", "127.0.0.2", "127.0.0.1", true)]
    [InlineData("http://127.0.0.1:2379", "", "10.0.0.1", "10.0.0.9", false)]
    [InlineData("http://192.168.0.1:2379", "", "10.0.0.1", "10.0.0.9", false)]
    [InlineData("https://10.0.0.1:2379", "--client-cert-auth", "10.0.0.1", "10.0.0.9", false)]
    [InlineData("https://10.0.0.1:2379,http://127.0.0.1:2379", "--trusted-ca-file=ca.pem", "10.0.0.1", "10.0.0.9", false)]
    [InlineData("unix://client:0", "", "127.0.0.1", "127.0.0.1", false)]
    [InlineData("unix://client:0", "", null, null, true)]
    public void ClientPort_IsOpenToACallerOfThePeerPort_IfThatReachesItWithoutACertificate(
        string urls, string flag, string? called, string? caller, bool isOpen)
    {
        ServerOptions options = Parse([$"--listen-client-urls={urls}", "--advertise-client-urls=http://a:2379", flag]);

        Assert.Equal(isOpen, OpenData.HasOpenListener(options, Address(called), Address(caller)));

        static IPAddress? Address(string? text) => text is null ? null : IPAddress.Parse(text);
    }

    [Theory]
    [OnlyOn(OsKind.Linux, "the audit log")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Database_ForAPeerThatIsNotVerified_IsSentUntilAuthenticationIsOn(bool isV2)
    {
        using var folder = new TempDirectory();
        string client = $"http://127.0.0.1:{Ports.Next()}", peer = $"http://127.0.0.1:{Ports.Next()}", audit = folder.Combine("audit.log");
        ServerOptions options = Parse(
        [
            $"--data-dir={folder.Combine("data")}", "--unsafe-no-fsync", "--bcrypt-cost=4", $"--audit-log-path={audit}", "--enable-v2",
            $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
        ]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using (EtcdServer server = await EtcdServer.StartAsync(options, Logger.None, Cancellation))
        {
            using var etcd = new EtcdClient(new EtcdClientOptions { Endpoints = [client] });
            var added = await etcd.Cluster.AddAsync([$"http://127.0.0.1:{Ports.Next()}"], isLearner: true, Cancellation);
            http.DefaultRequestHeaders.Add("X-Etcd-Cluster-ID", $"{added.Header.ClusterId:x}");
            http.DefaultRequestHeaders.Add("X-Server-From", $"{added.Member.ID:x}");
            Assert.Equal(("sound", HttpStatusCode.OK), await AskAsync());

            await (isV2 ? EnableV2Async() : EnableAsync());

            Assert.Equal(("withheld", HttpStatusCode.Forbidden), await AskAsync());
        }
        string lines = await File.ReadAllTextAsync(audit, Cancellation);
        Assert.Matches("\"verb\":\"snapshot\".*\"via\":\"peer\".*\"result\":\"OK\".*\"member\":", lines);
        Assert.Matches("\"verb\":\"snapshot\".*\"via\":\"peer\".*\"result\":\"PermissionDenied\"", lines);

        async Task<(string, HttpStatusCode)> AskAsync()
        {
            string condition = await http.GetStringAsync($"{peer}/members/condition", Cancellation);
            using HttpResponseMessage response = await http.PostAsync($"{peer}/members/database", null, Cancellation);
            return (condition, response.StatusCode);
        }

        async Task EnableAsync()
        {
            await SendAsync(HttpMethod.Post, "/v3/auth/user/add", """{"name":"root","password":"pw"}""");
            await SendAsync(HttpMethod.Post, "/v3/auth/user/grant", """{"user":"root","role":"root"}""");
            await SendAsync(HttpMethod.Post, "/v3/auth/enable", "{}");
        }

        async Task EnableV2Async()
        {
            await SendAsync(HttpMethod.Put, "/v2/auth/users/root", """{"user":"root","password":"pw"}""");
            await SendAsync(HttpMethod.Put, "/v2/auth/enable", "");
        }

        async Task SendAsync(HttpMethod method, string path, string json)
        {
            using var request = new HttpRequestMessage(method, client + path) { Content = new StringContent(json) };
            using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
            response.EnsureSuccessStatusCode();
        }
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "the audit log")]
    public async Task Database_UnderAuthentication_IsSentToAVerifiedPeerWhomTheAuditLogNames()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b");
        await cluster.JoinAsync("b", token);
        var invitation = Invitation.Parse(token);
        using TlsPolicy tls = TlsPolicy.Load(cluster.OptionsOf("b").PeerTls.Settings, Logger.None, TimeProvider.System);
        using var calls = new PeerCalls(new PeerOptions { Tls = tls });
        string url = $"https://127.0.0.1:{cluster.PortsOf("a").Peer}";

        Assert.Equal(DatabaseCondition.Sound, await calls.ConditionAsync(url, Cancellation));
        await using (Stream database = await calls.OpenDatabaseAsync(url, invitation.ClusterId, invitation.MemberId, Cancellation))
        {
            // A repair syncs what it has read.
            do
                ThreadRules.AssertMayBlock("the database is received");
            while (await database.ReadAsync(new byte[4096], Cancellation) > 0);
        }

        await cluster.StopAsync("a");
        Assert.Matches(
            "\"verb\":\"snapshot\".*\"certificate\":\"b\".*\"result\":\"OK\"", File.ReadAllText(cluster.PathOf("a", "log/audit.log")));
    }

    private static ServerOptions Parse(string[] flags)
    {
        ParsedCommandLine parsed = CommandLine.Parse([.. flags.Where(static flag => flag.Length > 0)], new Dictionary<string, string>());
        Assert.Null(parsed.Failure);
        return parsed.Options;
    }

    private static string TextOf(PeerRight right) => right switch
    {
        PeerRight.Peer => "a peer",
        PeerRight.Newcomer => "a peer, also with a key that is not listed",
        PeerRight.VerifiedPeer => "a verified peer",
        _ => "a verified peer, or open data",
    };

    private static string TextOf(JoinRights rights) => rights switch
    {
        JoinRights.Token => "a token",
        JoinRights.OwnCertificate => "the member itself",
        _ => "a token, and the member itself",
    };

    [GeneratedRegex(@"`/[^`]*`|\*[a-z ]+\*")]
    private static partial Regex RouteName();
}
