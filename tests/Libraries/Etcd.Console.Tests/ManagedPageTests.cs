using System.Text.Json;
using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcd.Console.Tests;

/// <summary>The console of a cluster of <c>etcd init</c> in a real browser: web/console/test/managed.js.</summary>
public sealed class ManagedPageTests
{
    [Fact]
    public void Browser_ThroughEtcdctlOrWithACertificate_GetsIn()
    {
        string chromium = RealTool.Require("chromium", "chromium"), node = RealTool.Require("node", "nodejs");
        string script = BrowserRun.RequireScript("managed.js");
        using var folder = new TempDirectory();
        string archive = Directory.CreateDirectory(folder.Combine("archive")).FullName;
        using var member = new InitializedMember(folder, $"--archive-url=file://{archive}");
        member.Etcdctl("client", "add", "app", "--prefix=/app/").Succeeded();
        member.Etcdctl("put", "/app/plan", "secret").Succeeded();
        string setup = JsonSerializer.Serialize(new
        {
            chromium,
            members = new[] { new { Url = $"https://{member.Endpoint}", member.ProcessId } },
            etcd = OurProgram.Native("etcd"),
            etcdctl = OurProgram.Native("etcdctl"),
        });

        string[] parts = RealTool.Run(node, [script, setup], directory: folder.Path, limit: TimeSpan.FromMinutes(10))
            .Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(5, parts.Length);
        Assert.All(parts.Select(static part => (string?)JsonNode.Parse(part)!["problem"]), static text => Assert.True(text is null, text));
    }
}
