using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Requests that Go's releases and this server would apply differently go through our member. All members stay equal.</summary>
public sealed class MixedVerdictTests
{
    private static readonly (string Path, string Body, bool IsAccepted)[] s_disputed =
    [
        ("role/grant", """{"name":"app","perm":{"key":"Yg==","range_end":"YQ=="}}""", false),
        ("role/grant", """{"name":"app","perm":{"key":"YQ==","range_end":"YQ=="}}""", false),
        ("role/grant", """{"name":"app","perm":{}}""", false),
        ("role/grant", """{"name":"app"}""", false),
        ("user/add", """{"name":"bob","password":"x","hashedPassword":"?"}""", true),
        ("user/add", $$"""{"name":"long","password":"{{new string('p', 73)}}"}""", false),
        ("user/add", $$"""{"name":"{{new string('u', 32_769)}}","password":"x"}""", false),
        ("role/add", $$"""{"name":"{{new string('é', 16_385)}}"}""", false),
        ("role/add", $$"""{"name":"{{new string('r', 32_768)}}"}""", true),
        ("user/changepw", """{"name":"root"}""", false),
        ("user/changepw", """{"name":"root","hashedPassword":"?"}""", false),
        ("user/changepw", """{"name":"root","hashedPassword":"YW Jj"}""", false),
        ("user/changepw", """{"name":"root","hashedPassword":"YWJj"}""", false),
        ("user/changepw", """{"name":"root","password":"secret","hashedPassword":"?"}""", true),
    ];

    /// <summary>A member whose auth revision is higher than the proposer's drops the write.</summary>
    [Fact]
    public async Task AuthRequests_ThatReleasesJudgeDifferently_LoseNoLaterWrite()
    {
        using ProcessCluster cluster = StartMixed();
        EtcdProcess ours = cluster.Members[0];
        ours.Ctl.Run("user", "add", "root:secret");
        ours.Ctl.Run("user", "grant-role", "root", "root");
        ours.Ctl.Run("role", "add", "app");
        foreach ((string path, string body, bool isAccepted) in s_disputed)
            Assert.Equal((body, isAccepted), (body, await IsAcceptedAsync(ours, $"auth/{path}", body)));
        ours.Ctl.Run("auth", "enable");

        foreach (EtcdProcess writer in cluster.Members)
        {
            writer.Ctl.As("root:secret").Run("put", "k", writer.Endpoint);
            Assert.All(cluster.Members, reader =>
                Assert.Equal(writer.Endpoint, reader.Ctl.As("root:secret").Run("get", "k", "--print-value-only").Trim()));
        }
    }

    /// <summary>In base64, YQ== is the key a, Yg== is b, and AA== is the end of all keys.</summary>
    [Fact]
    public async Task Requests_ThatSplitOrCrashGoMembers_LeaveAllEqual()
    {
        const string Put = """{"request_put":{"key":"Yg=="}}""", Keep = """{"request_put":{"key":"Yg==","ignore_value":true}}""";
        const string DeleteAll = """{"request_delete_range":{"key":"YQ==","range_end":"AA=="}}""";
        static string Read(int revision) => $$$"""{"request_range":{"key":"Yg==","revision":{{{revision}}}}}""";
        static string Txn(string success, string failure = "") => $$"""{"success":[{{success}}],"failure":[{{failure}}]}""";
        (string Path, string Body, bool IsAccepted)[] requests =
        [
            ("kv/txn", Txn($"{DeleteAll},{Put}"), false),
            ("kv/txn", Txn(Put), true),
            ("kv/txn", Txn($"{Read(2)},{Put}", Read(99)), true),
            ("kv/compaction", """{"revision":3}""", true),
            ("kv/txn", Txn($"{Read(2)},{Put}"), false),
            ("kv/txn", Txn($"{Put},{Read(99)}"), false),
            ("kv/txn", Txn($"{DeleteAll},{Keep}"), false),
            ("kv/txn", Txn($$"""{"request_txn":{{Txn(DeleteAll)}}},{{Keep}}"""), false),
            ("kv/txn", Txn(Keep, DeleteAll), true),
            ("kv/txn", Txn($"{Keep},{DeleteAll}"), true),
            ("maintenance/downgrade", """{"action":"ENABLE","version":"3.3"}""", false),
            ("maintenance/downgrade", """{"action":"CANCEL"}""", true),
            .. ((string[])["http://127.0.0.1 :1", "http://[::1%lo]:1", "http://u p@127.0.0.1:1", "http://127.0.0.1:1#%zz", "unix://s"])
                .Select(static url => ("cluster/member/add", $$"""{"isLearner":true,"peerURLs":["{{url}}"]}""", false)),
        ];
        using ProcessCluster cluster = StartMixed();

        foreach ((string path, string body, bool isAccepted) in requests)
        {
            Assert.Equal((body, isAccepted), (body, await IsAcceptedAsync(cluster.Members[0], path, body)));
            Assert.Single(cluster.Members.Select(static member => (long)member.Ctl.Json("get", "b")["header"]!["revision"]!).Distinct());
        }
    }

    [Fact]
    public async Task Write_UnderACorruptAlarmAfterAnotherWasCleared_IsAppliedNowhere()
    {
        using ProcessCluster cluster = StartMixed();
        async Task ChangeAsync(string action, string alarm) => Assert.True(
            await IsAcceptedAsync(cluster.Members[0], "maintenance/alarm", $$"""{"action":"{{action}}","alarm":"{{alarm}}"}"""));
        await ChangeAsync("ACTIVATE", "NOSPACE");
        await ChangeAsync("ACTIVATE", "CORRUPT");
        await ChangeAsync("DEACTIVATE", "NOSPACE");

        Assert.False(await IsAcceptedAsync(cluster.Members[0], "kv/put", """{"key":"Yg=="}"""));

        await ChangeAsync("DEACTIVATE", "CORRUPT");
        Assert.All(cluster.Members, static member => Assert.Equal("", member.Ctl.Run("get", "b")));
    }

    /// <summary>The user has an empty password, and a second permission that lies inside the reversed range.</summary>
    [Fact]
    public async Task Transaction_OfAUserWithAReversedRange_IsAppliedEverywhere()
    {
        const string Login = """{"name":"app"}""";
        using ProcessCluster cluster = StartMixed();
        EtcdProcess ours = cluster.Members[0];
        Assert.True(await IsAcceptedAsync(ours, "auth/user/add", Login));
        string[] commands =
        [
            "user add root:secret", "user grant-role root root", "role add app", "user grant-role app app",
            "role grant-permission app readwrite b", "role grant-permission app readwrite c", "auth enable",
        ];
        foreach (string command in commands)
            ours.Ctl.Run(command.Split(' '));
        string token = (string)(await PostAsync(ours, "auth/authenticate", Login))!["token"]!;

        Assert.NotNull(await PostAsync(ours, "kv/txn", """
            {"success":[{"request_put":{"key":"Yg==","value":"eA=="}},{"request_delete_range":{"key":"Yw==","range_end":"YQ=="}}]}
            """, token));

        Assert.All(cluster.Members, each => Assert.Equal("x", each.Ctl.As("root:secret").Run("get", "b", "--print-value-only").Trim()));
    }

    /// <summary>Only the Go member that takes this transaction rejects it as we do. Hashes at the common revision agree.</summary>
    [Fact]
    public async Task Split_ByARequestToAGoMember_IsReportedWhileTheClusterIsIdle()
    {
        using ProcessCluster cluster = StartMixed();
        await PostAsync(
            cluster.Members[1], "kv/txn", """{"success":[{"request_range":{"key":"YQ==","revision":9}},{"request_put":{"key":"Yg=="}}]}""");
        ulong id = (ulong)cluster.Members[0].Ctl.Json("get", "b")["header"]!["member_id"]!;

        foreach (string[] command in (string[][])[["doctor"], ["member", "ok-to-stop", $"{id:x}"]])
        {
            // A cluster that has just started is not idle until its leader has set the version.
            IEnumerable<ToolResult> looks = Enumerable.Range(0, 10).Select(_ => RealTool.Run(
                OurProgram.Native("etcdctl"), [$"--endpoints={cluster.Members[0].Endpoint}", "--command-timeout=1m", .. command]));
            Assert.Contains(looks, static said => said.Output.Contains("the members have different data", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task BesideGo35_TokensHoldEverywhere_AndChangesOfRolesSplitNothing()
    {
        const string Nested = """{"success":[{"request_txn":{"success":[{"request_put":{"key":"Yg=="}}]}}]}""";
        using var cluster = new ProcessCluster([EtcdProgram.Ours, RealTool.RequireEtcd35("etcd")], "--bcrypt-cost=4");
        (EtcdProcess ours, EtcdProcess go) = (cluster.Members[0], cluster.Members[1]);
        ours.Ctl.Run("role", "add", "large");
        for (int end = 0; end < 13; end++)
            ours.Ctl.Run("role", "grant-permission", "large", "readwrite", "a", $"b{end}");
        string narrowing = ours.Ctl.Try("role", "grant-permission", "large", "read", "a", "b0").Error;
        Assert.Contains("revoke that", narrowing, StringComparison.Ordinal);
        Assert.False(await IsAcceptedAsync(ours, "maintenance/downgrade", """{"action":"ENABLE","version":"3.4"}"""));
        foreach (string command in (string[])["user add root:secret", "user grant-role root root", "auth enable"])
            ours.Ctl.Run(command.Split(' '));
        await Wait.ForTextAsync(() => ours.Log, "capabilities of all members");

        string token = "";
        foreach ((EtcdProcess issuer, EtcdProcess other) in new[] { (ours, go), (go, ours) })
        {
            token = (string)(await PostAsync(issuer, "auth/authenticate", """{"name":"root","password":"secret"}"""))!["token"]!;
            other.Ctl.As("root:secret").Run("get", "b"); // Waits until that member has applied the login.
            Assert.NotNull(await PostAsync(other, "kv/txn", Nested, token));
        }
        await Task.WhenAll(Enumerable.Range(0, 20).SelectMany(round => new[]
        {
            PostAsync(ours, "auth/role/add", $$"""{"name":"r{{round}}"}""", token), PostAsync(ours, "kv/txn", Nested, token),
        }));

        Assert.Single(cluster.Members.DistinctBy(static each => (long)each.Ctl.As("root:secret").Json("get", "b")["header"]!["revision"]!));
    }

    /// <summary>Go's 3.4 puts the password in the log, and 3.5 its hash. Only a shell can pass such bytes.</summary>
    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public void Password_InLatin1_ThatAGoMemberHasSet_LogsInExactly(string release)
    {
        string go = release == "3.4" ? EtcdProgram.Debian() : RealTool.RequireEtcd35("etcd");
        using var cluster = new ProcessCluster([go, EtcdProgram.Ours], "--bcrypt-cost=4");
        ToolResult Run(int member, string command) => RealTool.Run(
            "/bin/bash", ["-c", $"$0 --endpoints=$1 {command}", RealTool.RequireEtcd35("etcdctl"), cluster.Members[member].Endpoint]);
        foreach (string command in (string[])[@"user add root:$'p\xe9'", "user grant-role root root", "auth enable"])
            Run(0, command).Succeeded();

        Run(1, @"--user root:$'p\xe9' get k").Succeeded();
        Assert.Contains("authentication failed", Run(1, @"--user root:$'p\xe8' get k").Error, StringComparison.Ordinal);
    }

    [Fact]
    public void SecondLearner_LeavesTheWayBackOpen()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Debian()], "--strict-reconfig-check=false");
        EtcdProcess member = cluster.Members[0];
        member.Stop();
        member.Wrapper = ["env", "ETCD_MAX_LEARNERS=2"];
        member.Start(EtcdProgram.Ours);
        foreach (string name in (string[])["first", "second"])
            member.Ctl.Run("member", "add", name, "--learner", $"--peer-urls=http://127.0.0.1:{Ports.Next()}");
        member.Ctl.Run("put", "k", "v");
        member.Stop();

        member.Start(EtcdProgram.Debian());

        Assert.Equal(3, member.Ctl.Json("member", "list")["members"]!.AsArray().Count);
    }

    [Fact]
    public void Learners_WithAHigherLimitOnOurMember_AreTheSameEverywhere()
    {
        using ProcessCluster cluster = StartMixed();
        EtcdProcess ours = cluster.Members[0];
        ours.Stop();
        ours.Wrapper = ["env", "ETCD_MAX_LEARNERS=2"];
        ours.Start();
        string[] urls = [.. Enumerable.Range(0, 3).Select(static _ => $"--peer-urls=http://127.0.0.1:{Ports.Next()}")];
        ulong id = (ulong)ours.Ctl.Json("member", "add", "first", "--learner", urls[0])["member"]!["ID"]!;

        Assert.All(cluster.Members, member => Assert.Contains(
            "too many learner", member.Ctl.Try("member", "add", "second", "--learner", urls[1]).Error, StringComparison.Ordinal));
        ours.Ctl.Run("member", "update", $"{id:x}", urls[2]);

        Assert.All(cluster.Members, member =>
        {
            member.Ctl.Run("get", "k"); // Waits until this member has applied the changes.
            JsonArray listed = member.Ctl.Json("member", "list")["members"]!.AsArray();
            Assert.Equal([id], listed.Where(static each => each!["isLearner"] is not null).Select(static each => (ulong)each!["ID"]!));
        });
    }

    private static async Task<bool> IsAcceptedAsync(EtcdProcess member, string path, string body) =>
        await PostAsync(member, path, body) is not null;

    /// <returns>Null if the request is rejected.</returns>
    private static async Task<JsonNode?> PostAsync(EtcdProcess member, string path, string body, string? token = null)
    {
        using var http = new HttpClient();
        if (token is not null)
            http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
        using var content = new StringContent(body);
        using HttpResponseMessage response = await http.PostAsync(new Uri($"http://{member.Endpoint}/v3/{path}"), content);
        return response.IsSuccessStatusCode ? JsonNode.Parse(await response.Content.ReadAsStringAsync()) : null;
    }

    private static ProcessCluster StartMixed() =>
        new([EtcdProgram.Ours, RealTool.RequireEtcd35("etcd"), EtcdProgram.Debian()], "--bcrypt-cost=4", "--strict-reconfig-check=false");
}
