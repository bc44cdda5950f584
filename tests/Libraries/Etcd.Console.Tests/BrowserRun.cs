using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Etcd.TestKit;

[assembly: AssemblyFixture(typeof(Etcd.Console.Tests.BrowserRun))]

namespace Etcd.Console.Tests;

/// <summary>One browser and one set of servers for all tests: <c>web/console/test/pages.js</c> goes through the pages, and the tests ask how each part went.</summary>
public sealed class BrowserRun : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(15);

    private readonly Servers _servers = new();
    private readonly Lazy<Task<IReadOnlyDictionary<string, string?>>> _problems;

    public BrowserRun() => _problems = new Lazy<Task<IReadOnlyDictionary<string, string?>>>(RunAsync);

    public void Dispose() => _servers.Dispose();

    /// <returns>Null if that part went well, else what went wrong.</returns>
    public async Task<string?> ProblemOfAsync(string part) =>
        (await _problems.Value).TryGetValue(part, out string? problem) ? problem : "the browser did not get to it: " + (await _problems.Value).GetValueOrDefault("");

    /// <summary>The path of a file in web/console/test, whose tools must be installed.</summary>
    internal static string RequireScript(string name)
    {
        string page = Path.GetFullPath(Path.Combine(Golden.Root, "..", "..", "web", "console"));
        if (!Directory.Exists(Path.Combine(page, "node_modules", "playwright-core")))
            _ = RealTool.Require("the console's tools", "none: run ./dev page");
        return Path.Combine(page, "test", name);
    }

    private async Task<IReadOnlyDictionary<string, string?>> RunAsync()
    {
        string chromium = RealTool.Require("chromium", "chromium"), node = RealTool.Require("node", "nodejs");
        string script = RequireScript("pages.js");
        // A member's name may be anything; it must not become a part of the page.
        Servers.Server[] members = await _servers.StartAsync("ann", "bob", "<script>alert(1)</script>");
        Servers.Server[] guarded = await _servers.StartAsync("guarded");
        string setup = JsonSerializer.Serialize(new
        {
            chromium,
            members,
            guarded = guarded[0].Url,
            unusedUrl = $"http://127.0.0.1:{Ports.Next()}",
            etcdctl = OurProgram.Native("etcdctl"),
            etcdutl = OurProgram.Native("etcdutl"),
        });
        using Process browsing = Process.Start(new ProcessStartInfo(node, [script, setup])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        using var limit = new CancellationTokenSource(s_limit);
        await using CancellationTokenRegistration killing = limit.Token.Register(() => browsing.Kill(entireProcessTree: true));
        Task<string> complaints = browsing.StandardError.ReadToEndAsync(CancellationToken.None);
        var problems = new Dictionary<string, string?>(StringComparer.Ordinal);
        while (await browsing.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
        {
            JsonNode part = JsonNode.Parse(line)!;
            problems.Add((string)part["part"]!, (string?)part["problem"]);
        }
        problems[""] = await complaints;
        return problems;
    }
}
