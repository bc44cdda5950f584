using System.Net;
using System.Net.Sockets;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

public sealed class DefragTimeoutTests
{
    private const string Hint = "add --command-timeout=10m";

    private static readonly byte[] s_emptySettingsFrame = [0, 0, 0, 4, 0, 0, 0, 0, 0];

    [Fact]
    public async Task Defrag_MemberTakesTooLong_AdvisesToWait()
    {
        ToolResult result = await ShortDeadline.GrowUntilAsync(
            RunAgainstSilentMemberAsync, static result => result.Error.Contains(Hint, StringComparison.Ordinal));

        Assert.Equal(1, result.Code);
        Assert.Contains(Hint, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Defrag_MemberIsDown_DoesNotAdviseToWait()
    {
        ToolResult result = await ShortDeadline.GrowUntilAsync(
            static limit => RunAsync($"127.0.0.1:{Ports.Next()}", limit),
            static result => result.Error.Contains("refused", StringComparison.Ordinal));

        Assert.DoesNotContain(Hint, result.Error, StringComparison.Ordinal);
    }

    private static async Task<ToolResult> RunAgainstSilentMemberAsync(TimeSpan limit)
    {
        using var member = new TcpListener(IPAddress.Loopback, 0);
        member.Start();
        Task<ToolResult> run = RunAsync($"{member.LocalEndpoint}", limit);
        Task<Socket> accepting = member.AcceptSocketAsync();
        if (await Task.WhenAny(run, accepting) == run)
            return await run;
        using Socket connection = await accepting;
        await connection.SendAsync(s_emptySettingsFrame);
        return await run;
    }

    private static Task<ToolResult> RunAsync(string endpoint, TimeSpan limit) =>
        Tool.RunAsync("defrag", "--endpoints", endpoint, "--command-timeout", $"{limit.TotalMilliseconds}ms");
}
