using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Etcd.Client;
using Etcd.TestKit;
using Etcdctl.Tests.Real;
using static Etcdctl.Tests.Pki.ManagedCluster;

namespace Etcdctl.Tests.Pki;

/// <summary>An administrator leaves a cluster of <c>etcd init</c> (docs/secure/users.md#when-an-administrator-leaves).</summary>
[SystemTest]
public sealed class DepartureTests : IDisposable
{
    private const string List = "etcd:certificates";

    private readonly OurMembers _members = new();
    private readonly Dictionary<string, string> _urls = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private ToolInput Root => As("a/client");

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task Administrator_Leaves_NothingOfHersWorksAfterThreeCommands_AndTheApplicationFailsNoRequest()
    {
        await BeginAsync();
        await JoinAndStartAsync("b", await InviteAsync(Root, "b"));
        await Wait.UntilAsync(async () => !(await MustAsync(Root, "member", "list")).Contains("true", StringComparison.Ordinal));
        await AddAsync(As("alice"), "app", "--prefix=/app/");
        await AddAsync(Root, "other", "--prefix=/other/");
        string token = await InviteAsync(As("alice"), "c");
        Directory.CreateDirectory(P("copy"));
        Array.ForEach(Directory.GetFiles(P("app")), file => File.Copy(file, P($"copy/{Path.GetFileName(file)}")));
        await MustAsync(As("copy"), "client", "renew");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task<int> application = WriteAsync("app", stop.Token);
        ConcurrentDictionary<string, bool> watched = [];
        Task watch = WatchAsync("copy", "b", watched, stop.Token);
        await Wait.UntilAsync(() => watched.ContainsKey("/app/load"));

        ToolResult removal = await Tool.RunAsync(Root, "client", "remove", "alice");
        await AddAsync(Root, "app");
        await MustAsync(Root, Assert.Single(RevokeCommandsIn(removal.Output)));

        Assert.True(removal.Code == 3 && removal.Output.Contains("Withdrew the invitation for c", StringComparison.Ordinal), $"{removal}");
        Assert.Contains("No join has given alice the CAs' keys", removal.Output, StringComparison.Ordinal);
        await MustAsync(Root, "put", "/app/secret", "later");
        Assert.Contains("withdrawn", SetUp("join", "c", token).Error, StringComparison.Ordinal);
        foreach (string member in _urls.Keys.Except(["c"]))
        {
            await MustFailAsync(As("alice", member), "revoked", "get", "/app/secret");
            await MustFailAsync(As("copy", member), "revoked", "get", "/app/secret");
            await MustFailAsync(As("copy", member), "revoked", "client", "renew");
        }
        await MustAsync(As("app"), "client", "renew");
        await stop.CancelAsync();
        Assert.True(await application > 0);
        await Record.ExceptionAsync(() => watch);
        Assert.Equal(["/app/load"], watched.Keys);
        Assert.DoesNotContain("alice", await MustAsync(Root, "client", "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Right_EndsInAnyWay_AndTheInvitationWithIt()
    {
        await BeginAsync();
        Func<string, Task<string[]>>[] ways =
        [
            static name => Task.FromResult<string[]>(["user", "delete", name]),
            static name => Task.FromResult<string[]>(["user", "revoke-role", name, "root"]),
            async name => ["user", "revoke-role", name, await RoleOfAsync(name)],
            async name => ["role", "delete", await RoleOfAsync(name)],
            async name => ["client", "revoke", name, await KeyOfAsync(name)],
        ];
        string rootsToken = await InviteAsync(Root, "b");
        foreach ((int i, Func<string, Task<string[]>> way) in ways.Index())
        {
            await AddAsync(Root, $"admin{i}", "--role=root");
            await AddAsync(As($"admin{i}"), $"made{i}", "--role=root");
            string token = await InviteAsync(As($"admin{i}"), "c");
            string[] command = await way($"admin{i}");

            ToolResult ended = await Tool.RunAsync(Root, command);

            string report = command[0] == "client" ? ended.Output : ended.Error;
            Assert.True(ended.Code == 3 && report.Contains($"  made{i}, an administrator: ", StringComparison.Ordinal), $"{ended}");
            Assert.True(command[0] == "client" || ended.Output.Count('\n') == 1, ended.Output);
            Assert.Equal([["client", "revoke", $"made{i}", await KeyOfAsync($"made{i}")]], RevokeCommandsIn(report));
            Assert.Contains("withdrawn", SetUp("join", "c", token).Error, StringComparison.Ordinal);
        }
        Assert.Matches("^b: valid until .*, invited by root\n$", await MustAsync(Root, "invitation", "list"));
        SetUp("join", "b", rootsToken).Succeeded();
    }

    [Fact]
    public async Task Invitation_OfAUserThatAnotherProgramDemotes_StaysWithdrawnWhenTheRoleReturns()
    {
        await BeginAsync();
        string token = await InviteAsync(As("alice"), "b");
        using EtcdClient root = Connect("a/client");

        await root.Auth.UserRevokeRoleAsync("alice", "root", Cancellation);
        Assert.Empty((await root.Cluster.ListInvitationsAsync(Cancellation)).Invitations);
        await Wait.UntilAsync(async () => (await LinesAsync("v1/withdrawn:")).Length == 1);
        await root.Auth.UserGrantRoleAsync("alice", "root", Cancellation);

        Assert.Contains("withdrawn", SetUp("join", "b", token).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UsedInvitation_NamesTheRotation_UntilTheCasAreReplaced()
    {
        await BeginAsync();
        await JoinAndStartAsync("b", await InviteAsync(As("alice"), "b"));
        await Wait.UntilAsync(async () => (await LinesAsync("v1/admitted:")).Length == 1);

        await MustFailAsync(Root, "alice has invited b. If they may have been copied", "user", "revoke-role", "alice", "root");
        await MustFailAsync(Root, "etcdctl pki rotate --stolen", "client", "remove", "alice");
        await EraseAsync("v1/admitted:");
        await AddAsync(Root, "bob", "--role=root");
        await MustFailAsync(Root, "it is not recorded who has invited b", "client", "remove", "bob");

        await MustAsync(Root, "pki", "rotate", "--stolen");
        await AddAsync(Root, "alice", "--role=root");
        await MustAsync(Root, "client", "remove", "alice");
    }

    [Fact]
    public async Task Records_WithoutAnIssuer_CountAsHers()
    {
        await BeginAsync();
        await AddAsync(As("alice"), "app", "--prefix=/app/");
        string token = await InviteAsync(As("alice"), "b");
        // This leaves the entries that sharp.7 writes.
        await EraseAsync("v1/issued:");
        await EraseAsync("v1/inviter:");
        await AddAsync(Root, "app");
        Assert.Matches("issued by root at .* and an unrecorded user", await MustAsync(Root, "client", "list"));

        ToolResult removal = await Tool.RunAsync(Root, "client", "remove", "alice", "-w", "json");

        JsonNode result = JsonNode.Parse(removal.Output)!;
        Assert.Equal((3, "b"), (removal.Code, (string?)result["withdrawnInvitations"]![0]));
        Assert.Equal(await KeyOfAsync("app"), (string?)Assert.Single(result["remainingKeys"]!.AsArray())!["key"]);
        Assert.Contains("withdrawn", SetUp("join", "b", token).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revoke_EndsOnlyThatKey_ForGood_AndLastUseOutlivesARestart()
    {
        ServerProcess a = await BeginAsync();
        await AddAsync(Root, "app", "--prefix=/app/");
        string first = await KeyOfAsync("app");
        await MustAsync(Root, "client", "add", "app", $"--out={P("second")}");
        await MustAsync(Root, "client", "add", "app", "--prefix=/more/", "--no-key");
        await MustFailAsync(Root, "app may write", "client", "add", "app", "--prefix=/more/", "--read-only", "--no-key");
        await MustFailAsync(Root, "a new one needs a key", "client", "add", "new", "--prefix=/new/", "--no-key");
        await MustAsync(As("app"), "put", "/more/k", "v");
        a.Stop();
        _members.Start("a");
        string list = await MustAsync(Root, "client", "list");
        Assert.Equal(3, Regex.Count(list, "\n  key "));
        Assert.Matches($"{first}: issued by root at [^;]*; last used at 2", list);
        Assert.Equal(2, Regex.Count(list, "no use recorded"));

        await MustFailAsync(Root, "has no key", "client", "revoke", "alice", first);
        await MustFailAsync(As("alice"), "cannot revoke itself", "client", "revoke", "alice", await KeyOfAsync("alice"));
        await MustFailAsync(As("second"), "permission denied", "client", "revoke", "app", first);
        await MustAsync(Root, "client", "revoke", "app", first);
        Assert.Contains("\"changed\":false", await MustAsync(Root, "client", "revoke", "app", first, "-w=json"), StringComparison.Ordinal);

        await MustFailAsync(As("app"), "revoked", "get", "/app/k");
        await MustAsync(As("second"), "get", "/app/k");
        RealTool.Run("openssl", ["req", "-new", "-key", P("app/client-key.pem"), "-subj", "/CN=app", "-out", P("csr")]).Succeeded();
        await MustFailAsync(Root, "was revoked", "client", "add", "app", $"--csr={P("csr")}", $"--out={P("third")}");
        await MustAsync(Root, "client", "revoke", "app", await KeyOfAsync("app"));
        Assert.Contains("client app: no key", await MustAsync(Root, "pki", "list"), StringComparison.Ordinal);
        await AddAsync(Root, "app");
        await MustAsync(As("app"), "get", "/app/k");
    }

    [Fact]
    public async Task Member_ThatDoesNotRespond_MakesTheResultIncomplete()
    {
        await BeginAsync();
        ServerProcess standby = await JoinAndStartAsync("s", await InviteAsync(Root, "s"));
        await AddAsync(Root, "app", "--prefix=/app/");
        string key = await KeyOfAsync("app");
        standby.Kill();

        foreach (string[] command in (string[][])[["client", "list"], ["client", "revoke", "app", key], ["client", "remove", "app"]])
        {
            ToolResult result = await Tool.RunAsync(As("a/client", timeout: "5s"), command);
            Assert.True(result.Code == 3 && result.Error.Contains("member s does not respond", StringComparison.Ordinal), $"{result}");
        }
    }

    private static string[][] RevokeCommandsIn(string report) => [.. report.Split('\n').Select(static line => line.Trim().Split(' '))
        .Where(static words => words is ["etcdctl", "client", "revoke", ..]).Select(static words => words[1..])];

    private static async Task<string> InviteAsync(ToolInput who, string name) =>
        (await MustAsync(who, "member", "invite", name)).Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1].Trim();

    private string P(string path) => _members.Folder.Combine(path);

    /// <summary>Starts the member a, and adds the administrator alice.</summary>
    private async Task<ServerProcess> BeginAsync()
    {
        SetUp("init", "a").Succeeded();
        ServerProcess a = _members.Start("a");
        await AddAsync(Root, "alice", "--role=root");
        return a;
    }

    private Task<string> AddAsync(ToolInput who, string name, params string[] flags) =>
        MustAsync(who, ["client", "add", name, $"--out={P(name)}", .. flags]);

    private async Task<ServerProcess> JoinAndStartAsync(string name, string token)
    {
        SetUp("join", name, token).Succeeded();
        ServerProcess member = _members.Start(name);
        await Wait.UntilAsync(async () => (await MustAsync(Root, "member", "list")).Contains(_urls[name], StringComparison.Ordinal));
        await Wait.UntilAsync(async () => (await Tool.RunAsync(Root, "client", "list")).Code == 0);
        return member;
    }

    /// <summary>A member that is called s stays a learner.</summary>
    private Etcd.TestKit.ToolResult SetUp(string command, string name, params string[] more)
    {
        int port = Ports.Next();
        _urls[name] = $"https://127.0.0.1:{port}";
        string[] flags =
            [$"--name={name}", "--address=127.0.0.1", $"--dir={P(name)}", $"--client-port={port}", $"--peer-port={Ports.Next()}"];
        Etcd.TestKit.ToolResult result = RealTool.Run(OurProgram.Native("etcd"), [command, .. flags, .. more]);
        if (File.Exists(P($"{name}/etcd.yaml")))
            File.AppendAllText(P($"{name}/etcd.yaml"), $"standby-learners: s\nlog-outputs: ['{P($"{name}.log")}']\n");
        return result;
    }

    private ToolInput As(string folder, string member = "a", string timeout = "60s") => new()
    {
        Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ETCDCTL_ENDPOINTS"] = _urls[member],
            ["ETCDCTL_CACERT"] = P($"{folder}/ca.pem"),
            ["ETCDCTL_CERT"] = P($"{folder}/client.pem"),
            ["ETCDCTL_KEY"] = P($"{folder}/client-key.pem"),
            ["ETCDCTL_COMMAND_TIMEOUT"] = timeout,
            ["ETCDCTL_DIAL_TIMEOUT"] = timeout,
        },
    };

    private EtcdClient Connect(string folder, string member = "a") => new(new EtcdClientOptions { Endpoints = [_urls[member]] }
        .UseTls(P($"{folder}/ca.pem"), P($"{folder}/client.pem"), P($"{folder}/client-key.pem")));

    /// <summary>An application that keeps its connection, and reads its files for each new one. A failed write fails the task.</summary>
    /// <returns>The number of its writes.</returns>
    private async Task<int> WriteAsync(string folder, CancellationToken stop)
    {
        using EtcdClient client = Connect(folder);
        int[] counts = await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            int count = 0;
            for (; !stop.IsCancellationRequested; count++)
                await client.Kv.PutAsync("/app/load", $"{count}", Cancellation);
            return count;
        }));
        return counts.Sum();
    }

    private async Task WatchAsync(string folder, string member, ConcurrentDictionary<string, bool> keys, CancellationToken stop)
    {
        using EtcdClient client = Connect(folder, member);
        await foreach (KeyChange change in client.WatchPrefixAsync("/app/", stop))
            keys[change.Key] = true;
    }

    private async Task<string> RoleOfAsync(string name) => Regex.Match(await MustAsync(Root, "user", "get", name), @"client:\S+").Value;

    /// <summary>The client's only valid key.</summary>
    private async Task<string> KeyOfAsync(string name) =>
        (string)JsonNode.Parse(await MustAsync(Root, "client", "list", "-w=json"))!.AsArray()
            .Single(client => (string?)client!["name"] == name)!["keys"]!.AsArray().Single(static key => !(bool)key!["revoked"]!)!["key"]!;

    private async Task<string[]> LinesAsync(string prefix) =>
        [.. (await MustAsync(Root, "role", "get", List)).Split().Where(word => word.StartsWith(prefix, StringComparison.Ordinal))];

    private async Task EraseAsync(string prefix)
    {
        foreach (string line in await LinesAsync(prefix))
            await MustAsync(Root, "role", "revoke-permission", List, line);
    }
}
