using System.Text.Json;
using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>Every command in docs/reference/commands honours <c>-w json</c>.</summary>
public sealed class JsonOutputTests
{
    private const string Changed = "\"changed\":true", Unchanged = "\"changed\":false", Ok = "\"ok\":true";
    private const string Console = "etcdctl console --open=false", Depot = "--passphrase= --key-bits 2048";

    /// <summary>It needs a member of Go's etcd, so <c>RehearsalTests</c> in tests/Compatibility/ApiResponses parses its JSON.</summary>
    private const string Rehearse = "etcd rehearse";

    /// <summary>It needs the packaged service, so <c>SecretTests</c> checks its JSON.</summary>
    private const string Secret = "etcd secret";

    private static readonly Example[] s_beforeStart =
    [
        new("etcd init --name a --address $NET.1 --dir a --archive-url $URL $KEY", Changed, "\"ready\":true"),
        new("etcd check --config-file a/etcd.yaml", "\"problems\":[]"),
        new("etcd check --config-file missing.yaml", "\"ready\":false", "\"fix\":") { ExitCodes = "1" },
        new("etcd adopt --config-file a/etcd.yaml", Unchanged, "\"managed\":true"),
        new($"etcdctl pki init {Depot}", "ca/crt"),
        new($"etcdctl pki new-cert h {Depot}", "h/csr"),
        new("etcdctl pki status", "{\"name\":\"h\",\"expires\":null}"),
        new("etcdctl pki sign h </dev/null", "h/crt"),
        new("etcdctl pki chain h", "\"certificate\":\"-----BEGIN CERTIFICATE"),
        new("etcdctl pki export h", "\"certificate\":\"-----BEGIN CERTIFICATE", "PRIVATE KEY"),
        new("etcdctl pki up --members x=127.0.0.1 --out up", "\"outcome\":\"created\""),
        new("etcdctl pki check up/client", "["),
    ];

    private static readonly Example[] s_whileRunning =
    [
        new("etcdctl doctor", "\"findings\":") { ExitCodes = "0|1" },
        new("etcdctl top --interval 10ms", "\"users\":"),
        new("etcdctl du", "\"largestKeys\":"),
        new("etcdctl member ok-to-stop a", "\"ok\":false") { ExitCodes = "1" },
        new("etcdctl pki rotate", "\"complete\":true"),
        new("etcdctl pki retire", "\"complete\":true"),
        new("etcdctl pki list", "\"kind\":\"member\""),
        new("etcdctl client add app --prefix /app/", "\"created\":true"),
        new("etcdctl client renew --cert app/client.pem --key app/client-key.pem --cacert app/ca.pem", "\"expires\":\"2"),
        new("etcdctl client list", "\"name\":\"app\""),
        new("etcdctl client revoke app $(etcdctl client list | grep -oE '[0-9a-f]{32}')", Changed),
        new("etcdctl client remove app", Changed),
        new("etcdctl archive status", "\"url\":"),
        new("etcdctl archive revert $URL $KEY --prefix k --rev 2 --yes", Changed, "\"key\":\"aw==\",\"action\":\"change\""),
        new("etcdctl history k --limit 1", "\"user\":\"root\"", "\"action\":\"change\""),
        new("etcdctl archive unfence", Unchanged),
        new("etcdctl encryption rotate", "\"members\":"),
        new("etcdctl encryption status --wait", "\"members\":"),
        new("etcdctl member invite b", "\"token\":\"etcd1-"),
        new("etcdctl member invite b | etcd join --name b --address $NET.2 --dir b --token-file -", Changed),
        new("etcdctl member replace b", "\"token\":\"etcd1-"),
        new("etcdctl invitation list", "\"name\":\"b\""),
        new("etcdctl invitation withdraw b", Changed),
    ];

    private static readonly Example[] s_afterStop =
    [
        new("etcdutl archive list $URL", "\"timelines\":"),
        new("etcdutl archive verify $URL $KEY", Ok, "\"replayedRevision\":4"),
        new("etcdutl archive export $URL $KEY s.db", "\"revision\":4"),
        new("etcdutl du $KEY s.db", "\"largestKeys\":"),
        new("etcdutl audit verify a/log --checkpoint a/data/audit/checkpoint", Ok),
        new("etcdutl audit search a/log --user root", "\"verb\":\"invitation.withdraw\"") { ExitCodes = "3" },
        new("etcdutl recover --config-file a/etcd.yaml --summary", "\"summaries\":[\""),
        new("etcdutl recover --config-file a/etcd.yaml --yes", Changed, "\"revision\":4"),
        new("etcdutl restore $URL --config-file a/etcd.yaml --rev 3", "\"revision\":3", "\"point\":\""),
        new("etcdutl decrypt $KEY --data-dir a/data", Changed),
    ];

    [Fact]
    public void EveryCommandOfTheManual_HasAnExampleHere()
    {
        string[] lines =
            [Console, Rehearse, Secret, .. s_beforeStart.Concat(s_whileRunning).Concat(s_afterStop).Select(static each => each.Line)];
        string[] commands = [.. Directory.GetFiles(Path.Combine(Golden.Root, "../../docs/reference/commands")).SelectMany(File.ReadLines)
            .Where(static line => line.StartsWith("## ", StringComparison.Ordinal)).Select(static line => line[3..])];

        Assert.NotEmpty(commands);
        Assert.All(commands, command => Assert.Contains(lines, line => $"{line} ".Contains($"{command} ", StringComparison.Ordinal)));
    }

    [Fact(Explicit = true)]
    public async Task EveryExample_PrintsOnlyJson_AndNoSecretOnStandardError()
    {
        using var site = new Machines();
        await RunAsync(site, s_beforeStart);
        await site.StartAsync("a");
        await site.UntilAsync($"{As("a", "archive status")} && echo has-a-base", "has-a-base");
        await site.RunAsync($"{As("a", "put k 1")} && {As("a", "put k 2")}");
        await RunAsync(site, s_whileRunning, ". a/etcdctl.env;");
        site.StartProgram("console", $"sh -c '. a/etcdctl.env; ETCDCTL_WRITE_OUT=json exec {Console}'");
        await site.UntilAsync("cat console.log", "}\n");
        AssertIsJson(site.Read("console.log"));
        await site.StopAsync("a");
        await RunAsync(site, s_afterStop);
        await site.FailAsync("etcdutl archive export $URL $KEY - -w json", "cannot hold both");
    }

    private static async Task RunAsync(Machines site, Example[] examples, string login = "")
    {
        foreach (Example example in examples)
        {
            AssertIsJson(await site.RunAsync(
                $"{login} {example.Line} -w json 2>errors; case $? in {example.ExitCodes}) ;; *) cat errors; false ;; esac",
                example.Expected));
            Assert.DoesNotMatch("etcd1-|PRIVATE KEY", site.Read("errors"));
        }
    }

    private static void AssertIsJson(string output)
    {
        var reader = new Utf8JsonReader(System.Text.Encoding.UTF8.GetBytes(output), new JsonReaderOptions { AllowMultipleValues = true });
        while (reader.Read())
        {
            Assert.True(reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray, output);
            reader.Skip();
        }
    }

    private sealed record Example(string Line, params string[] Expected)
    {
        /// <summary>A pattern of the shell.</summary>
        public string ExitCodes { get; init; } = "0";
    }
}
