using System.Text.Json;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary><c>etcdctl doctor</c> on servers in Go; what it finds is tested in Etcd.Doctor.Tests.</summary>
public sealed class DoctorTests(RealEtcdFixture fixture)
{
    [Fact, SystemTest]
    public async Task Doctor_HealthyServer_SaysSoAndExitsWithZero()
    {
        ToolResult result = await Tool.RunAsync("doctor", "--endpoints", (await fixture.ServerAsync()).Endpoint);
        Assert.Equal((0, "healthy: the only member answers\n"), (result.Code, result.Output));
        Assert.Matches("^open to all: anybody who reaches http://127.0.0.1:[^\n]*doctor --security\nnot checked: [^\n]*\n$", result.Error);
    }

    [Theory, SystemTest]
    [InlineData(null, 1, "0 of 1 voters would be left")]
    [InlineData("nobody", 128, "there is no member \"nobody\"")]
    public async Task OkToStop_OnlyMemberOrUnknownName_IsNotOk(string? name, int code, string reason)
    {
        string endpoint = (await fixture.ServerAsync()).Endpoint;
        name ??= (await Tool.RunAsync("member", "list", "--endpoints", endpoint)).Output.Split(',')[0];
        ToolResult result = await Tool.RunAsync("member", "ok-to-stop", name, "--endpoints", endpoint);
        Assert.Contains(reason, result.Output + result.Error, StringComparison.Ordinal);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    public async Task Doctor_NobodyAnswers_IsAnErrorWithAFix()
    {
        ToolResult result = await Tool.RunAsync("doctor", "--endpoints", $"127.0.0.1:{Ports.Next()}", "--write-out", "json", "--command-timeout", "2s");
        Assert.Equal(2, result.Code);
        using var json = JsonDocument.Parse(result.Output);
        Assert.False(json.RootElement.GetProperty("healthy").GetBoolean());
        Assert.Contains(json.RootElement.GetProperty("findings").EnumerateArray(), static finding =>
            finding.GetProperty("what").GetString()!.EndsWith("connection refused", StringComparison.Ordinal)
            && finding.GetProperty("cure").GetString()!.StartsWith("timeout 20 systemctl start etcd", StringComparison.Ordinal));
    }

    [Fact, SystemTest]
    public async Task Doctor_NoSpaceAlarm_ItsFixRunsAsPrinted()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--quota-backend-bytes", "100000");
        string value = new('x', 60_000);
        while ((await Tool.RunAsync("--endpoints", server.Endpoint, "put", "k", value)).Code == 0)
        {
            // Until the server refuses.
        }
        ToolResult ill = await Tool.RunAsync("doctor", "--endpoints", server.Endpoint, "-w", "json");
        using var json = JsonDocument.Parse(ill.Output);
        JsonElement finding = json.RootElement.GetProperty("findings")[0];
        Assert.Equal("alarms", finding.GetProperty("check").GetString());
        foreach (string command in finding.GetProperty("cure").GetString()!.Split(" && "))
            Assert.Equal(0, (await Tool.RunAsync(command.Split(' ')[1..])).Code);
        Assert.Equal(0, (await Tool.RunAsync("--endpoints", server.Endpoint, "put", "k", "small")).Code);
    }
}
