using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary>Hundreds of requests of the v2 API, to Debian's etcd and to ours: what comes back must be equal.</summary>
public sealed partial class V2ComparisonTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public static TheoryData<string> Scripts => ["keys", "conditions", "directories", "parameters", "watches", "members", "auth"];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Requests_AnswersOfOurs_EqualThoseOfDebianEtcd(string script)
    {
        using EtcdProcess debian = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--enable-v2");
        using EtcdProcess ours = EtcdProcess.StartNew(_folder);
        string[] credentials = [];
        foreach (string line in File.ReadLines(Path.Combine(Golden.Root, "..", "Compatibility/Interop", "v2", script + ".txt")))
        {
            string[] parts = line.Split(' ', 3);
            if (line.StartsWith('#') || line.Length == 0)
                continue;
            if (parts[0] == "as")
                credentials = parts.Length == 1 ? [] : ["Authorization: Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(parts[1]))];
            else
                Assert.Equal(await TranscriptAsync(debian, line, parts, credentials), await TranscriptAsync(ours, line, parts, credentials));
        }
    }

    /// <summary>Debian's etcdctl in its old form, against both.</summary>
    [Fact]
    public void Etcdctl_InV2Mode_PrintsTheSame()
    {
        using EtcdProcess debian = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--enable-v2");
        using EtcdProcess ours = EtcdProcess.StartNew(_folder);
        string[] commands =
        [
            "set a 1", "get a", "-o extended get a", "-o json set a 2", "mk a 1", "mk b 1", "mk --in-order q 1", "mkdir d", "mkdir d", "setdir e", "set d/x 1", "set d/y 2",
            "update a 3", "update missing 3", "updatedir --ttl 100 d", "ls --sort", "ls --sort --recursive -p", "get d", "set --swap-with-value 3 a 4", "set --swap-with-value 3 a 4",
            "set --swap-with-index 1 a 5", "rm a", "rm a", "rm d", "rmdir d", "rm --recursive d", "rm --with-value 1 b", "get missing", "get -q e", "watch --after-index 4 a",
            "role list", "role add r", "role grant --path /x/* --readwrite r", "role get r", "user list", "cluster-health", "member list", "auth enable",
        ];
        foreach (string command in commands)
            Assert.Equal(Transcript(debian, command), Transcript(ours, command));
    }

    [Fact]
    public void PythonEtcd_DocumentedFeatures_Work()
    {
        const string python = "/usr/bin/python3"; // Debian's packages belong to Debian's python.
        if (!File.Exists(python) || RealTool.Run(python, ["-c", "import etcd"]).ExitCode != 0)
            _ = RealTool.Require("python3-etcd", "python3-etcd");
        using EtcdProcess server = EtcdProcess.StartNew(_folder);
        ToolResult result = RealTool.Run(python, [Path.Combine(Golden.Root, "..", "Compatibility/Interop", "python/features_v2.py"), $"{server.ClientPort}"]);
        Assert.True(result.ExitCode == 0 && result.Output.EndsWith("done\n", StringComparison.Ordinal), $"{result.Output}\n{result.Error}\n{server.Log}");
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<string> TranscriptAsync(EtcdProcess server, string line, string[] parts, string[] credentials)
    {
        (string type, string body) = parts.Length > 2 ? BodyOf(parts[2]) : ("", "");
        string[] headers = type.Length > 0 ? [$"Content-Type: {type}", .. credentials] : credentials;
        RawAnswer answer = await RawHttp.SendAsync(server.ClientPort, parts[0], parts[1], body, headers);
        var transcript = new StringBuilder($"{line}\n{answer.Status}\n");
        foreach ((string name, string value) in answer.Headers)
        {
            if (IsComparable(name, answer.Body))
                transcript.Append($"{name.ToLowerInvariant()}: {(name.StartsWith("X-Raft", StringComparison.Ordinal) || name == "X-Etcd-Cluster-Id" ? "…" : value)}\n");
        }
        return transcript.Append(Anonymous(answer.Body)).ToString();
    }

    private static (string Type, string Body) BodyOf(string text)
    {
        if (ContentType().Match(text) is { Success: true } typed)
            return (typed.Groups["type"].Value, text[typed.Length..]);
        return (text[0] is '{' or '[' ? "application/json" : "application/x-www-form-urlencoded", text);
    }

    // Ids and moments are of different length; whether an expiry was seen live or in the history is chance.
    private static bool IsComparable(string header, string body) => header switch
    {
        "Date" or "Connection" or "X-Accel-Buffering" => false,
        "Content-Length" => !Identity().IsMatch(body),
        "X-Etcd-Index" => !body.Contains("\"expire\"", StringComparison.Ordinal),
        _ => true,
    };

    private static string Transcript(EtcdProcess server, string command)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "2" };
        ToolResult result = RealTool.Run(RealTool.Require("etcdctl", "etcd-client"), ["--endpoints", $"http://{server.Endpoint}", .. command.Split(' ')], environment: environment);
        return $"{command}\nexit code {result.ExitCode}\n{Anonymous(result.Output)}\n{Anonymous(result.Error)}";
    }

    /// <summary>Without what differs between any two servers. Reads are counted where etcd looks something up, which we do not copy.</summary>
    private static string Anonymous(string text) => Identity().Replace(LongTimeToLive().Replace(text, static ttl => $"{RoundUp(ttl.Value)}"), "…");

    // A second may pass between two requests.
    private static long RoundUp(string seconds) => (long.Parse(seconds, CultureInfo.InvariantCulture) + 99) / 100 * 100;

    [GeneratedRegex("""(?<="ttl":)[0-9]{4,}""")]
    private static partial Regex LongTimeToLive();

    [GeneratedRegex("""(?<="(expiration|id|leader)":")[^"]+|(?<="gets(Success|Fail)":)[0-9]+|(?<=127\.0\.0\.1:)[0-9]+|\b[0-9a-f]{12,16}\b""", RegexOptions.ExplicitCapture)]
    private static partial Regex Identity();

    [GeneratedRegex("^(?<type>[A-Za-z]+/[A-Za-z-]+(;[^:]*)?):", RegexOptions.ExplicitCapture)]
    private static partial Regex ContentType();
}
