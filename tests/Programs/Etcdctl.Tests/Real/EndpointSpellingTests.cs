using System.Net;
using System.Net.Sockets;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary>Endpoints and variables with which Go's etcdctl reaches its server.</summary>
public sealed class EndpointSpellingTests(RealEtcdFixture fixture)
{
    [Theory, SystemTest]
    [InlineData(":PORT")]
    [InlineData("http://ann:secret@:PORT?x=1")]
    [InlineData("[::ffff:127.0.0.1]:PORT")]
    [InlineData("\"127.0.0.1:PORT\"")]
    [InlineData("127.0.0.1:PORT,")]
    [InlineData("127.0.0.1:99999,127.0.0.1:PORT")]
    public async Task Get_ReachesTheServer(string endpoints)
    {
        string port = (await fixture.ServerAsync()).Endpoint.Split(':')[^1];
        ToolResult result = await Tool.RunAsync("--endpoints", endpoints.Replace("PORT", port, StringComparison.Ordinal), "get", "k");
        Assert.True(result.Code == 0, result.Error);
    }

    [Fact]
    public async Task Get_WithHttpsProxy_AsksTheProxy()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var input = new ToolInput { Environment = new Dictionary<string, string> { ["HTTPS_PROXY"] = $"{proxy.LocalEndpoint}" } };
        Task<ToolResult> run = Tool.RunAsync(input, "--endpoints=etcd.invalid:2379", "--command-timeout=2s", "get", "k");
        Task<TcpClient> accepting = proxy.AcceptTcpClientAsync(cancellation).AsTask();
        await Task.WhenAny(run, accepting);
        using TcpClient accepted = await accepting.WaitAsync(Wait.Limit, cancellation);
        using var request = new StreamReader(accepted.GetStream());
        Assert.Equal("CONNECT etcd.invalid:2379 HTTP/1.1", await request.ReadLineAsync(cancellation));
        await run;
    }
}
