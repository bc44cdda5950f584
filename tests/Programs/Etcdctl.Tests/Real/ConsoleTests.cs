using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcdctl.Tests.Pki;
using static Etcdctl.Tests.Pki.ManagedCluster;

namespace Etcdctl.Tests.Real;

/// <summary><c>console</c>, as its page calls it. Etcd.Console.Tests has it in a browser.</summary>
[SystemTest]
public sealed class ConsoleTests(RealEtcdFixture go) : IDisposable
{
    private const string Header = "Etcdctl-Console", Key = """{"key":"eA=="}""";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _port = Ports.Next();
    private string _secret = "";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Console_Certificate_AdmitsOnlyItsPage_AndOutlastsTheQuorum()
    {
        using var cluster = new ManagedCluster("a", "b");
        await cluster.StartAsync();
        RunningTool console = await OpenAsync(cluster.Root("a"), $"--endpoints={cluster.ClientUrl("a")},{cluster.ClientUrl("b")}");

        Assert.Equal(200, (await AskAsync("/v3/kv/put", Key)).Status);
        await OthersAreRejectedAsync();
        Assert.Equal(2, JsonNode.Parse((await AskAsync("/console/data/top?ms=1")).Text)!["members"]!.AsArray().Count);
        Assert.Empty(JsonNode.Parse((await AskAsync("/console/data/security")).Text)!["gaps"]!.AsArray());
        await MustFailAsync(cluster.Root("a"), "--port=0 takes a free port", "console", $"--port={_port}");
        using (await SendAsync("/v3/watch", $$"""{"create_request":{{Key}} }"""))
            await UntilAsync("/console/data/watches", "\"count\":1");
        await UntilAsync("/console/data/watches", "\"count\":0");

        cluster["a"].Stop();
        await UntilAsync("/console/events", "no quorum");
        cluster["b"].Stop();
        Assert.Equal(502, (await AskAsync("/console/data/user")).Status);
        cluster.Launch("a");
        await UntilAsync("/console/events", "no quorum");
        Assert.Equal(0, (await console.InterruptAsync()).Code);
    }

    [Fact]
    public async Task Console_Password_LogsInAgainWhenTheTokenEnds()
    {
        using var members = new OurMembers();
        string url = members.Start(["a"], static _ => [])[0];
        await OurMembers.UntilAsync(url, "created", "user", "add", "root:pass");
        await OurMembers.UntilAsync(url, "Enabled", "auth", "enable");
        string[] flags = [$"--endpoints={url}", "--command-timeout=60s"];
        await MustFailAsync(new ToolInput(), "name a user with --user", ["console", .. flags]);
        RunningTool console = await OpenAsync(new ToolInput(), ["--user=root:pass", .. flags]);

        Assert.Equal(200, (await AskAsync("/v3/auth/user/changepw", """{"name":"root","password":"pass"}""")).Status);
        Assert.Equal(200, (await AskAsync("/v3/kv/put", Key)).Status);
        Assert.Contains("key is not provided", (await AskAsync("/v3/kv/put", "{}")).Text, StringComparison.Ordinal);
        await console.InterruptAsync();
    }

    [Fact]
    public async Task Console_BadInput_SaysWhatIsWrong()
    {
        string endpoint = (await go.ServerAsync()).Endpoint;
        await MustFailAsync(new ToolInput(), "it runs Go's etcd", "console", $"--endpoints={endpoint}", "--command-timeout=60s");
        await MustFailAsync(new ToolInput(), "refused", "console", $"--endpoints=127.0.0.1:{Ports.Next()}");
        await MustFailAsync(new ToolInput(), "--port is 1 to 65535", "console", $"--endpoints={endpoint}", "--port=65536");
    }

    private async Task OthersAreRejectedAsync()
    {
        string[] paths =
            ["/console/events", "/console/data/user", "/console/assets/..%2fdata%2fuser", "/console/assets/%2e%2e/events", "/metrics"];
        foreach (string path in paths)
            Assert.Equal(401, (await AskAsync(path, body: null, (Header, "wrong"))).Status);
        Assert.Equal(401, (await AskAsync("/v3/kv/range", Key, (Header, ""))).Status);
        Assert.Equal(403, (await AskAsync("/v3/kv/range", Key, ("Origin", "http://127.0.0.1:1"))).Status);
        Assert.InRange((await AskAsync("/console/data/user", body: null, ("Host", $"page.example:{_port}"))).Status, 400, 404);
        using HttpResponseMessage own = await SendAsync("/v3/kv/range", Key);
        Assert.False(own.Headers.Contains("Access-Control-Allow-Origin"));
    }

    private async Task<RunningTool> OpenAsync(ToolInput input, params string[] flags)
    {
        RunningTool console = Tool.Start(input, ["console", $"--port={_port}", .. flags]);
        await console.OutputAsync("ssh");
        (string, string) ticket = (Header, console.Output.Split("#ticket=")[1].Split('\n')[0]);
        Assert.Equal(401, (await AskAsync("/v3/kv/range", Key, ticket)).Status);
        _secret = (await AskAsync("/console/ticket", "", ticket)).Text;
        Assert.Equal(401, (await AskAsync("/console/ticket", "", ticket)).Status);
        return console;
    }

    private Task UntilAsync(string path, string wanted) =>
        Wait.ForAsync(() => AskAsync(path), response => response.Text.Contains(wanted, StringComparison.Ordinal), wanted);

    /// <returns>With the first line of the body.</returns>
    private async Task<(int Status, string Text)> AskAsync(string path, string? body = null, params (string, string)[] headers)
    {
        using HttpResponseMessage response = await SendAsync(path, body, headers);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Cancelled));
        return ((int)response.StatusCode, await reader.ReadLineAsync(Cancelled) ?? "");
    }

    private async Task<HttpResponseMessage> SendAsync(string path, string? body, params (string Name, string Value)[] headers)
    {
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri($"http://127.0.0.1:{_port}{path}", asWritten);
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        request.Content = body is null ? null : new StringContent(body);
        foreach ((string name, string value) in headers.Append((Name: Header, Value: _secret)).DistinctBy(static header => header.Name))
            request.Headers.TryAddWithoutValidation(name, value);
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancelled);
    }
}
