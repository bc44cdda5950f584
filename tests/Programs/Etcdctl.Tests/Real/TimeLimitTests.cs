using System.Net;
using System.Net.Sockets;

namespace Etcdctl.Tests.Real;

/// <summary>Commands get through where those of Go's etcdctl do.</summary>
[SystemTest]
public sealed class TimeLimitTests(RealEtcdFixture fixture)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("put limits/a b")]
    [InlineData("--user a:b lock limits/silent true")]
    public async Task Endpoints_TheFirstAreSilent_TheLastServes(string line)
    {
        using TcpListener first = Listen(), second = Listen();
        string endpoints = $"--endpoints={first.LocalEndpoint},{second.LocalEndpoint},{(await fixture.ServerAsync()).Endpoint}";

        ToolResult result = await Tool.RunAsync([endpoints, "--dial-timeout=1m", "--command-timeout=20s", .. line.Split(' ')]);

        Assert.True(result.Code == 0, result.Error);
    }

    [Fact]
    public async Task Server_ThatRespondsAfterTheDefaultLimit_IsAwaited()
    {
        var server = IPEndPoint.Parse((await fixture.ServerAsync()).Endpoint);
        string[] lines = ["lock limits/late true", "role list", "lease list", "--user a:b --dial-timeout=1m get limits/a"];

        await Task.WhenAll(lines.Select(async line =>
        {
            using TcpListener late = Listen();
            Task<ToolResult> run = Tool.RunAsync([$"--endpoints={late.LocalEndpoint}", .. line.Split(' ')]);
            using TcpClient tool = await late.AcceptTcpClientAsync(Token), member = new();
            await Task.Delay(TimeSpan.FromSeconds(5.5), Token);
            await member.ConnectAsync(server, Token);
            await Task.WhenAny(
                tool.GetStream().CopyToAsync(member.GetStream(), Token), member.GetStream().CopyToAsync(tool.GetStream(), Token));
            ToolResult result = await run;
            Assert.True(result.Code == 0, $"{line}: {result.Error}");
        }));
    }

    private static TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }
}
