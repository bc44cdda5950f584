using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcdctl.Tests.Real;

namespace Etcdctl.Tests.V2;

/// <summary>The same v2 commands with real etcdctl and with ours, each on a new server with the same ids. The output must be the same to the byte.</summary>
[SystemTest]
public sealed partial class V2SideBySideTests
{
    private static readonly string[] s_keys =
    [
        "set a 1", "set a 2", "set a", "set a|from stdin\n", "set a|two\nlines\n\n", "set", "set k -5", "set k --bogus", "set -- k -6", "set --ttl 100 k v", "set k v --ttl 50",
        "set k -ttl=50 v", "set --ttl abc k v", "set --ttl", "set --ttl -1 k v", "set --bogus k v", "set --swap-with-value v k w", "set --swap-with-value nope k w",
        "set --swap-with-index 1 k w", "-o json set a <&>", "-o extended set a 4", "-output extended get a", "-o json get a", "--output=bogus get a", "get a b", "get", "get nokey",
        "get --sort --quorum a", "get -q a", "mk a 1", "mk new 1", "mk new2|stdin", "mk --in-order q v", "mk --in-order q v", "mk --ttl 100 mkt v", "mk",
        "mkdir d", "mkdir d", "mkdir --ttl 100 dt", "-o json mkdir dj", "-o extended mkdir de", "mkdir", "get d", "-o json get d", "setdir d", "setdir --ttl 50 newd", "setdir",
        "update a 7", "update nokey 7", "update --ttl 100 a 8", "update a|stdin", "update", "updatedir d", "updatedir --ttl 100 d", "updatedir", "updatedir nod",
        "set d/x 1", "set d/y/z 1", "ls --sort -p", "ls --sort /", "ls --sort --recursive -p /", "ls -r --sort /d", "ls a", "ls nokey", "-o extended ls --sort /", "-o json ls --sort d/y",
        "rm d", "rmdir d", "rm --dir d", "rm -r d", "rm --recursive nokey", "rm", "rmdir", "rm --with-value zzz a", "rm --with-index 1 a", "rm --with-value stdin a",
        "set b 1", "rm b", "set b 1", "-o json rm b", "set b 1", "-o extended rm b", "set b 1", "rmdir b", "set _hidden 1", "get _hidden",
        "set sp\u00a0ace/ü?&=%41+ v\u00a0a+l&=ü", "get sp\u00a0ace/ü?&=%41+", "ls --sort", "set / 1", "get ''", "set a/ 1", "set c//d 1", "get /c/./d/",
        "--debug set b\u00a0c x\u00a0y&z", "--debug --no-sync get b\u00a0c", "--debug rm -r --with-index 0 c", "--debug member list", "--debug mk --ttl 9 debug 1",
        "watch", "watch --after-index 3 a", "watch -r --after-index 3 /", "-o json watch -r --after-index 3 /", "-o extended watch a --after-index 5", "watch --after-index x k",
        "exec-watch", "exec-watch k", "exec-watch k --", "exec-watch --after-index 3 k",
        "cluster-health", "cluster-health x", "--ca-file nope.pem cluster-health", "--ca-file nope.pem get a", "--cert-file x get a", "--cert-file x --key-file y get a",
        "--timeout x get a", "--timeout 5 get a", "--no-sync=x get a", "--no-sync=false get a", "-o", "--bogus ls", "member list --bogus",
        "-C http://127.0.0.1:1 get a", "-C http://127.0.0.1:1 --no-sync get a", "-C http://127.0.0.1:1 --no-sync mk a 1", "-C http://127.0.0.1:1 --no-sync rm a",
        "-C http://127.0.0.1:1 member list", "-C http://127.0.0.1:1 --no-sync user list", "-C http://127.0.0.1:1 cluster-health", "-C ftp://127.0.0.1:1 get a",
        "--endpoints http://127.0.0.1:1 --no-sync get a", "--endpoint http://127.0.0.1:1 --no-sync get a",
    ];

    private static readonly string[] s_help =
    [
        "", "help", "--help", "-h", "--version", "-v", "foo", "help nope", "help set", "h get", "set --help", "ls -h x", "help backup", "member", "user", "role", "auth", "member foo",
        .. "cluster-health mk mkdir rm rmdir get ls setdir update updatedir watch exec-watch".Split(' ').Select(command => $"help {command}"),
        .. "member\u00a0list member\u00a0add member\u00a0remove member\u00a0update user\u00a0add user\u00a0get user\u00a0list user\u00a0grant user\u00a0revoke user\u00a0passwd user\u00a0remove".Split(' ').Select(static path => path.Replace('\u00a0', ' ') + " --help"),
        .. "role\u00a0add role\u00a0get role\u00a0list role\u00a0grant role\u00a0revoke role\u00a0remove auth\u00a0enable auth\u00a0disable".Split(' ').Select(static path => path.Replace('\u00a0', ' ') + " --help"),
    ];

    private static readonly string[] s_administration =
    [
        "member list x", "member add", "member add n2", "member add n2 foo", "member add n2 http://127.0.0.1:1 http://127.0.0.1:2", "member remove", "member remove zz", "member remove 1234",
        "member update", "member update 1234", "member update 1234 http://127.0.0.1:2", "member update zz http://127.0.0.1:2",
        "user list", "user get nope", "user get", "user add", "user add bob", "user add bob|pw\n", "user add bob:pw", "user add al:", "user add root:r", "user list", "user list x", "user get bob",
        "user grant bob", "role list", "role add", "role add r1", "role add r1", "role get r1", "role get", "role get nope", "role get root", "role grant r1", "role grant --path /a r1",
        "role grant --path a --read r1", "role grant --path /a --read --write r1", "role grant --path /a --read r1", "role grant --path /a --read r1", "role grant r1 --path /b/* --readwrite",
        "role grant --path /c/* --rw r1", "role grant --path /d --write r1", "role grant --path /d --write nope", "role get r1", "-o json role get r1",
        "role revoke --path /d --write r1", "role revoke --path /d --write r1", "role revoke --path /zz --rw r1", "role revoke r1", "role get r1", "role add r2",
        "user grant --roles r1 --roles r2 bob", "user grant --roles r1 bob", "user get bob", "user revoke --roles r2 bob", "user revoke --roles r2 bob", "user get bob", "user revoke bob", "user revoke --roles r2",
        "user passwd bob", "user passwd bob|new\n", "user passwd", "user remove al", "user remove", "role remove r2", "role remove r2", "role remove",
        "set a 1", "auth enable x", "auth enable", "auth enable", "user list", "-u bob:new user list", "-u bob:bad user list", "-u bob get a", "-u bob get a|new\n", "-u bob:new set b/x 2",
        "--username root:r user list", "-u root:r role list", "-u root:r member list", "-u bob:new auth disable", "get a", "-u root:r user remove root", "-u root:r auth disable", "auth disable",
        "member add n2 http://127.0.0.1:1", "member list", "cluster-health", "--timeout 100ms set a 2",
    ];

    [Fact]
    public Task Keys_RealAndOurs_SayTheSame() => CompareAsync(s_keys);

    [Fact]
    public Task Administration_RealAndOurs_SayTheSame() => CompareAsync(s_administration);

    [Fact]
    public async Task Help_RealAndOurs_SayTheSame()
    {
        static string[] Words(string[] words) => [.. words.Where(word => word.Length > 0)];
        List<(string, ToolResult)> real = await CommandScript.PlayAsync(s_help, [], (input, words) => RealEtcdctl.RunV2Async(input, Words(words)));
        List<(string, ToolResult)> ours = await CommandScript.PlayAsync(s_help, [], (input, words) => OldForm.RunAsync(input, Words(words)));

        CommandScript.AssertSame(real, ours, Normalized);
    }

    [Fact]
    public async Task ServerThatSaysNothing_RealAndOurs_GiveUpAlike()
    {
        // The kernel accepts the connections, but no program reads from them.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        string[] script = ["--timeout 50ms get a", "--timeout 50ms --no-sync get a", "--timeout 50ms --no-sync mk a 1", "--total-timeout 50ms get a", "--total-timeout 50ms --no-sync member list"];
        string[] first = ["-C", "http://" + silent.LocalEndpoint];

        List<(string, ToolResult)> real = await CommandScript.PlayAsync(script, first, RealEtcdctl.RunV2Async);
        List<(string, ToolResult)> ours = await CommandScript.PlayAsync(script, first, OldForm.RunAsync);

        CommandScript.AssertSame(real, ours, Normalized);
    }

    private static async Task CompareAsync(string[] script)
    {
        await using RealEtcd first = await RealEtcd.StartAsync("--enable-v2");
        List<(string, ToolResult)> real = await CommandScript.PlayAsync(script, FlagsFor(first), RealEtcdctl.RunV2Async);
        await first.StopAsync();
        await using RealEtcd second = await RealEtcd.StartLikeAsync(first);

        List<(string, ToolResult)> ours = await CommandScript.PlayAsync(script, FlagsFor(second), OldForm.RunAsync);

        CommandScript.AssertSame(real, ours, Normalized);

        // On a busy machine, Go's server can take longer than the default timeout to check a password.
        static string[] FlagsFor(RealEtcd server) => ["--timeout", "4s", "-C", "http://" + server.Endpoint];
    }

    private static (int Code, string Output, string Error) Normalized(ToolResult result) =>
        (result.Code, InOrder(Varying().Replace(AddedFlag().Replace(result.Output, ""), "…")),
            Varying().Replace(RealNoise().Replace(result.Error, ""), "…"));

    // The server lists members by id, and a new one's depends on the clock.
    private static string InOrder(string output) => output.StartsWith("Added member", StringComparison.Ordinal) || output.Contains("[unstarted]", StringComparison.Ordinal) || output.Contains("unreachable", StringComparison.Ordinal)
        ? string.Join('\n', output.Split('\n').SelectMany(line => line.Split('"', ',')).Order(StringComparer.Ordinal))
        : output;

    // Times, ids that depend on them (without leading zeros), and the program's own version.
    [GeneratedRegex(@"""expiration"":""[^""]+"",""ttl"":\d+|(?<=TTL: )[1-9]\d*|\b[0-9a-f]{11,16}\b|\b3\.(?:4\.23|7\.1)\b", RegexOptions.None, 1000)]
    private static partial Regex Varying();

    // The help's line for the one flag that Go's tool lacks.
    [GeneratedRegex(@"   --key-password-file value .*\n", RegexOptions.None, 1000)]
    private static partial Regex AddedFlag();

    // Go's tool calls stty even without a terminal, and prints the endpoints twice.
    [GeneratedRegex(@"stty: .*\n", RegexOptions.None, 1000)]
    private static partial Regex RealNoise();
}
