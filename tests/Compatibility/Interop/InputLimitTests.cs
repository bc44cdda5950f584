using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>The readers of docs/reference/limits.md#input, each with an input beyond its limit, in 256 MB of heap and a minute.</summary>
public sealed class InputLimitTests : IDisposable
{
    private const string Settings = "more than 1 MiB, which is the limit for a file of settings", Pem = "more than 16 MiB";
    private const string Lines = "more than 16 MiB, which is the limit for a line or a transaction";
    private const string Deep = "nested more than 64 deep";

    // Nothing listens there, and no command gets as far as a connection.
    private const string Ctl = "etcdctl --endpoints unix://none";
    private const string Server = "etcd --listen-client-urls unix://c:1 --advertise-client-urls unix://c:1 --listen-peer-urls unix://p:1";

    private readonly TempDirectory _folder = new();

    public InputLimitTests()
    {
        using (FileStream huge = File.Create(_folder.Combine("huge")))
            huge.SetLength(3L << 30);
        File.WriteAllText(_folder.Combine("block"), string.Concat(Enumerable.Repeat("- ", 100_000)) + "x");
        File.WriteAllText(_folder.Combine("flow"), new string('[', 500_000));
        File.WriteAllLines(
            _folder.Combine("aliases"),
            ["a0: &a0 {x: y}", .. Enumerable.Range(1, 40).Select(static i => $"a{i}: &a{i} {{l: *a{i - 1}, r: *a{i - 1}}}")]);
    }

    [Theory]
    [InlineData("", "etcd --config-file huge", Settings)]
    [InlineData("", "etcd --config-file /dev/zero", Settings)]
    [InlineData("", "etcd --config-file block", Deep)]
    [InlineData("", "etcd --config-file flow", Deep)]
    [InlineData("", "etcd --config-file aliases", "more than 100000 keys and values")]
    [InlineData("", $"{Server} --limits-file huge", Settings)]
    [InlineData("", $"{Server} --limits-file block", Deep)]
    [InlineData("", $"{Server} --audit-log-path audit.log --audit-policy-file huge", Settings)]
    [InlineData("", $"{Server} --audit-log-path audit.log --audit-policy-file flow", Deep)]
    [InlineData("", $"{Server} --auth-token jwt,sign-method=RS256,priv-key=huge", Pem)]
    [InlineData("", $"{Server} --listen-client-urls unixs://c:1 --cert-file huge --key-file huge", Pem)]
    [InlineData("", "etcd rehearse --env-file huge", Settings)]
    [InlineData("", $"{Ctl} --cacert huge get k", Pem)]
    [InlineData("", $"{Ctl} --cert /dev/zero --key /dev/zero get k", Pem)]
    [InlineData("", "etcdctl pki check huge", Pem)]
    [InlineData("yes", $"{Ctl} put k", "more than 64 MiB, which is the limit for a value")]
    [InlineData("cat huge", $"{Ctl} txn", Lines)]
    [InlineData(@"yes | tr -d '\n'", $"{Ctl} txn", Lines)]
    [InlineData("{ echo; yes 'get k'; }", $"{Ctl} txn", "more than 500000 lines")]
    [InlineData("{ echo; echo \"put k 'open\"; yes; }", $"{Ctl} txn", "more than 500000 lines")]
    public async Task Input_BeyondItsLimit_IsRejected(string input, string command, string reason)
    {
        var shell = new Shell(_folder.Path, new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" });

        ToolResult result = await shell.TryAsync($"{(input.Length > 0 ? input : "true")} | timeout 60 {command}");

        Assert.Contains(reason, result.Output + result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Exception", result.Error, StringComparison.Ordinal);
        // Neither a success, nor the end of the minute, nor a signal. etcdctl has 128 for wrong arguments.
        Assert.True(result.ExitCode is (> 0 and < 124) or 128, $"exit code {result.ExitCode}");
    }

    [Fact]
    public async Task Certificates_FromPipes_ServeACommandThatReadsThemAgain()
    {
        using var pki = new TestPki();
        TestPair pair = pki.Issue();
        using var member = new EtcdProcess(
            EtcdProgram.Ours, _folder.Combine("data"), "default", "--cert-file", pair.Cert, "--key-file", pair.Key);
        member.Scheme = "https";
        member.Launch();
        var shell = new Shell(_folder.Path, new Dictionary<string, string>());
        await shell.RepeatAsync($"etcdctl --endpoints {member.ClientUrl} --cacert {pki.CaFile} endpoint health");

        await shell.RunAsync($"cat {pki.CaFile} | etcdctl --endpoints {member.ClientUrl} --cacert /dev/stdin endpoint status --cluster");
    }

    public void Dispose() => _folder.Dispose();
}
