using Etcd.Protocol.Rpc;

namespace ApiResponses;

/// <summary>Our member accepts a request, and another one that forbids it gets into the log first. Older releases of Go's etcd overlook
/// what has changed, and must reach our result all the same.</summary>
public sealed class RaceTests
{
    // In base64, YQ== is the key a, which user0 may use, and Yg== is b, which user1 may use.
    private const string PutA = """{"request_put":{"key":"YQ=="}}""";
    private const string IfAExists = """{"key":"YQ==","result":"GREATER","target":"VERSION"}""";
    private const int Rounds = 20;

    private static readonly Call s_noSpace = Parse("Alarm", """{"action":"ACTIVATE","alarm":"NOSPACE"}""");
    private static readonly Call s_disarm = Parse("Alarm", """{"action":"DEACTIVATE","alarm":"NOSPACE"}""");
    private static readonly Call s_putA = Parse("Put", """{"key":"YQ=="}""");
    private static readonly Call s_revoke = Parse("UserRevokeRole", """{"name":"user0","role":"YQ=="}""");
    private static readonly Call s_grant = Parse("UserGrantRole", """{"user":"user0","role":"YQ=="}""");
    private static readonly Call s_deleteA = Parse("DeleteRange", """{"key":"YQ=="}""", "user0");

    /// <summary>Each gets the round's number, and a revision that is about to be compacted.</summary>
    private static readonly Dictionary<string, Func<int, long, Round>> s_races = new()
    {
        ["a nested put behind a comparison, and an alarm"] = static (_, _) => new(
            [], [s_noSpace], Parse("Txn", $$$"""{"compare":[{{{IfAExists}}}],"success":[{"request_txn":{"success":[{{{PutA}}}]}}]}""")),
        ["a put on a lease, and another user's"] = static (round, _) => new(
            [Parse("LeaseGrant", $$"""{"ID":{{round}},"TTL":900}""")], [Parse("Put", $$"""{"key":"Yg==","lease":{{round}}}""", "user1")],
            Parse("Txn", $$$"""{"success":[{"request_put":{"key":"YQ==","lease":{{{round}}}}}]}""", "user0")),
        ["a deletion during an alarm, and the end of a right"] = static (_, _) => new([s_noSpace], [s_revoke], s_deleteA),
        ["a deletion, and both an alarm and the end of a right"] = static (_, _) => new([], [s_noSpace, s_revoke], s_deleteA),
        ["a lease's end during an alarm, and the end of a right"] = static (round, _) => new(
            [Parse("LeaseGrant", $$"""{"ID":{{round}},"TTL":900}"""), Parse("Put", $$"""{"key":"YQ==","lease":{{round}}}"""), s_noSpace],
            [s_revoke], Parse("LeaseRevoke", $$"""{"ID":{{round}}}""", "user0")),
        ["a write that reads at a revision, and a compaction"] = static (_, revision) => new(
            [s_putA], [Parse("Compact", $$"""{"revision":{{revision + 1}}}""")],
            Parse("Txn", $$$"""{"success":[{{{PutA}}},{"request_range":{"key":"YQ==","revision":{{{revision}}}}}]}""", "user0")),
    };

    public static MatrixTheoryData<string, string> Races => new(GoProgram.Names, s_races.Keys);

    [Theory]
    [MemberData(nameof(Races))]
    public async Task Requests_AtTheSameMoment_LeaveTheMembersEqual(string program, string race)
    {
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: true);
        await cluster.StartAsync();
        await SendAllAsync(cluster, [.. UserOf("user0", "YQ=="), .. UserOf("user1", "Yg=="), Parse("AuthEnable", "{}")]);
        int applied = 0;

        for (int number = 1; number <= Rounds; number++)
        {
            await SendAllAsync(cluster, [s_disarm, s_grant]);
            long revision = (await cluster.SendAsync(Side.Ours, s_putA)).Single<PutResponse>().Header.Revision;
            Round round = s_races[race](number, revision);
            await SendAllAsync(cluster, round.Before);

            // The overtaking requests take either member, and the last rounds have none.
            Side side = number % 2 == 0 ? Side.Ours : Side.Go;
            Task<Response>[] others = number > Rounds - 2 ? [] : [.. round.Overtaking.Select(call => cluster.SendAsync(side, call))];
            Thread.SpinWait(number * 400);
            applied += (await cluster.SendAsync(Side.Ours, round.Request)).IsOk ? 1 : 0;
            await Task.WhenAll(others);

            Assert.Empty(await cluster.CompareAsync());
        }

        Assert.InRange(applied, 2, Rounds);
    }

    private static async Task SendAllAsync(MixedCluster cluster, Call[] calls)
    {
        foreach (Call call in calls)
            Assert.Equal("", (await cluster.SendAsync(Side.Ours, call)).Error);
    }

    /// <summary>A user with a role for one key, which is named after it.</summary>
    private static Call[] UserOf(string name, string key) =>
    [
        Parse("UserAdd", $$"""{"name":"{{name}}","password":"secret0"}"""), Parse("RoleAdd", $$"""{"name":"{{key}}"}"""),
        Parse("RoleGrantPermission", $$$"""{"name":"{{{key}}}","perm":{"permType":"READWRITE","key":"{{{key}}}"}}"""),
        Parse("UserGrantRole", $$"""{"user":"{{name}}","role":"{{key}}"}"""),
    ];

    private static Call Parse(string method, string json, string user = Call.Root) => DisputeTests.Parse(method, json, user);

    private sealed record Round(Call[] Before, Call[] Overtaking, Call Request);
}
