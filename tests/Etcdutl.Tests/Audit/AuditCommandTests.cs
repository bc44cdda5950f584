using Etcd.TestKit;
using Etcdutl.Tests.Archive;

namespace Etcdutl.Tests.Audit;

[Collection(Tool.Servers)]
public sealed class AuditCommandTests
{
    [Fact]
    public async Task LogOfAServer_AnswersWhoDeleted_AndItsArchiveShowsACutEnd()
    {
        using var logs = new TempDirectory();
        string path = logs.Combine("audit.log");
        using var member = new ArchivingServer("--audit-log-path", path);
        await member.StartAsync();
        await member.Client.Kv.PutAsync("app/config", "v");
        await member.Client.Kv.DeleteAsync("app/config");
        string found = "";
        for (int i = 0; i < 3000 && !found.Contains("deleted app/config", StringComparison.Ordinal); i++, await Task.Delay(10))
            found = (await Tool.RunAsync("audit", "search", path, "--key", "app/config", "--since", "1h ago")).Succeeded().Output;
        Assert.Matches(@"delete .*127\.0\.0\.1:\d+ .* OK .* deleted app/config", found);
        string[] verify = ["audit", "verify", logs.Path, "--archive-url", member.Url];
        for (int i = 0; i < 3000 && (await Tool.RunAsync(verify)).ExitCode != 0; i++)
            await Task.Delay(10);
        member.Server.Stop();

        Assert.EndsWith("no problem found\n", (await Tool.RunAsync(verify)).Succeeded().Output, StringComparison.Ordinal);
        (await Tool.RunAsync("archive", "verify", member.Url, "--skip-replay")).Succeeded();
        string[] lines = await File.ReadAllLinesAsync(path);
        await File.WriteAllLinesAsync(path, lines.Select(static line => line.Replace("\"delete\"", "\"get\"", StringComparison.Ordinal)));
        Assert.Contains("was edited", (await Tool.RunAsync(verify)).Output, StringComparison.Ordinal);
        await File.WriteAllLinesAsync(path, lines[..1]);
        ToolResult cut = await Tool.RunAsync([.. verify[..3], "--checkpoint", member.Folder.Combine("data/audit/checkpoint")]);
        Assert.Equal((1, true), (cut.ExitCode, cut.Output.Contains("its end was cut off", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("there is no file /missing.log", "verify", "/missing.log")]
    [InlineData("use: etcdutl audit search FILE", "search", "--key", "k")]
    public async Task BadArguments_AreExplained(string message, params string[] arguments) =>
        Assert.Contains(message, (await Tool.RunAsync(["audit", .. arguments])).Error, StringComparison.Ordinal);
}
