using System.Text;
using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary>The same commands with real etcdctl and with ours, each on a new server with the same ids. The output must be the same to the byte.</summary>
[SystemTest]
public partial class SideBySideTests
{
    // No single quotes, because 3.4 drops part of the words in them.
    private const string Txn = "ver(\"a\") > \"0\"\nmod(\"nosuch\") = \"0\"\n\nget a\nput a \"x y\" --prev-kv\ndel zz\nget --prefix a\n\nget b\n\n";
    private const string FailingTxn = "val(\"a\") = \"never\"\n\nput a 1\n\nput b \"tab\\there\"\nget b\n\n";

    private static readonly string[] s_formats = ["simple", "json", "fields", "protobuf", "table"];

    /// <summary>See <see cref="CommandScript"/>.</summary>
    private static readonly string[] s_script =
    [
        "put a 1", "put a 2 --prev-kv", "put b 3 -w json", "put c 4 -w fields --prev-kv", "put c 5 -w fields --prev-kv", "put c 5 -w protobuf", "put c 5 -w table",
        "put d|from stdin", "put bytes|\u0001<>&\u2028\"\\\u00e9", "put e -- -v", "put a --ignore-value", "put a --ignore-lease 9", "put nosuch --ignore-value", "put '' x",
        "get a", "get a z", "get a --prefix --keys-only", "get  --from-key --limit 2", "get a --from-key --sort-by VALUE --order DESCEND",
        "get a --from-key --sort-by VERSION --order ASCEND", "get a --from-key --sort-by MODIFY", "get a --from-key --sort-by CREATE --order descend",
        "get bytes --hex", "get bytes", "get a --rev 2", "get a --rev 1000", "get a --print-value-only", "get a --consistency s", "get nosuch", "get bytes -w fields",
        "get a --limit=1 --prefix=true", "get a -wjson", "get a --write-out json --hex", "get a --print-value-only -w json",
        "txn|" + Txn, "txn -w json|" + Txn, "txn -w fields|" + Txn, "txn -w protobuf|" + Txn, "txn -i|" + Txn, "txn|" + FailingTxn, "txn -w json|" + FailingTxn,
        "txn -w table|" + FailingTxn, "txn|garbage\n", "txn|\nput a\n\n\n", "txn|\n",
        "del nosuch", "del a --prev-kv", "del b --prev-kv -w json", "del c --prev-kv -w fields", "del x --prefix -w protobuf", "del d --from-key",
        "lease timetolive 123", "lease timetolive 123 -w json", "lease list", "lease list -w json", "lease list -w fields", "lease revoke 123", "lease keep-alive --once 123", "lease keep-alive 123",
        "member list", "member list -w json", "member list -w protobuf", "member remove 123", "member promote 123",
        "member update 123 --peer-urls=http://127.0.0.1:1", "move-leader 1234",
        "alarm list", "alarm disarm", "alarm list -w json",
        "auth enable", "auth disable", "role add r1", "role add r1", "role add r2 -w json", "role add r3 -w fields", "role list", "role list -w json", "role list -w fields", "role list -w table",
        "role grant-permission r1 read a", "role grant-permission r1 write b c", "role grant-permission r1 readwrite pre --prefix",
        "role grant-permission r1 readwrite z --from-key", "role grant-permission nosuch read a", "role get r1", "role get r1 -w json", "role get r1 -w fields", "role get r1 -w protobuf", "role get nosuch",
        "role revoke-permission r1 a", "role revoke-permission r1 a", "role revoke-permission r1 pre --prefix", "role revoke-permission r1 z --from-key", "role revoke-permission r1 b c",
        "user add u1:pw", "user add u1:pw", "user add u2 --new-user-password=p", "user add u3 --no-password -w json", "user add u4 --interactive=false|pw more\n", "user list", "user list -w json", "user list -w fields",
        "user grant-role u1 r1", "user grant-role u1 nosuch", "user grant-role u1 r2 -w json", "user get u1", "user get u1 --detail", "user get u1 -w json", "user get u1 -w fields", "user get nosuch",
        "user passwd u1 --interactive=false|new\n", "user revoke-role u1 r1", "user revoke-role u1 r1", "user delete u2", "user delete u2", "role delete r1", "role delete r1",
        "compaction 5", "compaction 5", "compaction 99999", "compact 6 --physical", "get a --rev 3", "get a --rev 3 -w json",
        "watch a --rev 2", "watch a --rev 2 -w json",
        "lock l1 echo held", "lock l1 nosuchprogram",
        "user add root:r", "user grant-role root root", "auth enable", "get a", "get a --user nobody:x", "get a --user root:r", "put a 1 --user root --password r -w json", "user list --user root:r",
        "endpoint health --user root:r -w nosuch", "auth disable --user root:r",
    ];

    [Fact]
    public async Task Script_RealAndOurs_SayTheSame()
    {
        await using RealEtcd first = await RealEtcd.StartAsync();
        List<(string Line, ToolResult Result)> real = await CommandScript.PlayAsync(s_script, ["--endpoints", first.Endpoint], RealEtcdctl.RunAsync);
        await first.StopAsync();
        await using RealEtcd second = await RealEtcd.StartLikeAsync(first);

        List<(string Line, ToolResult Result)> ours = await CommandScript.PlayAsync(
            s_script, ["--endpoints", second.Endpoint], (input, arguments) => Tool.RunAsync(new ToolInput(input), arguments));

        CommandScript.AssertSame(real, ours, Normalized);
    }

    [Fact]
    public async Task Reads_EveryFormat_SayTheSame()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        await Tool.RunAsync("put", "k1", "v1", "--endpoints", server.Endpoint);
        await Tool.RunAsync("put", "k2", "", "--endpoints", server.Endpoint);
        await Tool.RunAsync("role", "add", "r", "--endpoints", server.Endpoint);
        string lease = (await Tool.RunAsync("lease", "grant", "1000", "--endpoints", server.Endpoint)).Output.Split(' ')[1];
        await Tool.RunAsync("put", "k3", "v3", "--lease", lease, "--endpoints", server.Endpoint);
        string[] commands =
        [
            "get k1", "get k --prefix", "get k --prefix --keys-only", "get k3 --hex", "lease list", $"lease timetolive {lease} --keys", $"lease keep-alive --once {lease}",
            "role get r", "role list", "user list", "get k1 k9 --rev 1", "endpoint status -w nosuch", "user get x",
        ];
        var differences = new StringBuilder();
        foreach (string command in commands)
        {
            foreach (string format in s_formats)
            {
                string[] arguments = [.. command.Split(' '), .. command.Contains("-w") ? (string[])[] : ["-w", format], "--endpoints", server.Endpoint];
                ToolResult real = await RealEtcdctl.RunAsync("", arguments);
                ToolResult ours = await Tool.RunAsync(arguments);
                // 3.4 does not know --hex in the fields format, and cannot encode a revoke.
                bool isNewer = command.Contains("--hex") && format == "fields";
                if (!isNewer && Normalized(real) != Normalized(ours))
                    differences.AppendLine($"--- {command} -w {format}\nreal: {Normalized(real)}\nours: {Normalized(ours)}");
            }
        }
        Assert.True(differences.Length == 0, differences.ToString());
    }

    private static (int Code, string Output, string Error) Normalized(ToolResult result) =>
        (result.Code, NewNames(TimeToLive().Replace(LeaseId().Replace(result.Output, "lease-id"), "remaining")), Advice().Replace(result.Complaint, ""));

    // Texts that changed in 3.7.
    private static string NewNames(string output) => OldAlarm().Replace(output, "${alarm}")
        .Replace("\"ResponseRange\"", "\"response_range\"", StringComparison.Ordinal).Replace("\"ResponsePut\"", "\"response_put\"", StringComparison.Ordinal)
        .Replace("\"ResponseDeleteRange\"", "\"response_delete_range\"", StringComparison.Ordinal).Replace(",\"CancelReason\":\"\"", "", StringComparison.Ordinal);

    // Endpoint, step, cause and fix, which only our tool prints.
    [GeneratedRegex(@" \(code = \w+\).*|(?<=EOF): the input .*", RegexOptions.None, 1000)]
    private static partial Regex Advice();

    [GeneratedRegex(@"(?<alarm>alarm:[A-Z]+) $", RegexOptions.Multiline, 1000)]
    private static partial Regex OldAlarm();

    // Chosen by the server from its clock.
    [GeneratedRegex(@"\b[0-9a-f]{16}\b(?=$|\n| )", RegexOptions.None, 1000)]
    private static partial Regex LeaseId();

    [GeneratedRegex(@"remaining\(\d+s\)|""ttl"":\d+|""TTL"" : \d+", RegexOptions.None, 1000)]
    private static partial Regex TimeToLive();
}
