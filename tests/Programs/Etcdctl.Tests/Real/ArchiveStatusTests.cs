using System.Text.Json.Nodes;
using Etcd.Foundation;

namespace Etcdctl.Tests.Real;

[SystemTest]
public sealed class ArchiveStatusTests(RealEtcdFixture go) : IDisposable
{
    private readonly OurMembers _members = new();

    private string Archive => _members.Folder.Combine("archive");

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task Status_GosEtcd_SaysThatItCannotArchive()
    {
        string endpoint = (await go.ServerAsync()).Endpoint;
        ToolResult result = await Tool.RunAsync("archive", "status", "--endpoints", endpoint);
        Assert.Equal((1, ""), (result.Code, result.Output));
        Assert.Contains($"no member archives: {endpoint} is Go's etcd, which cannot archive. ", result.Complaint,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_MemberWithoutTheFlag_NamesTheFlag()
    {
        string endpoint = Start(["plain"], archiving: "")[0];
        ToolResult result = await UntilAsync(endpoint, "runs without --archive-url");
        Assert.Equal(1, result.Code);
    }

    [Fact]
    public async Task Status_AskedOfAnotherMember_FindsTheWriterAndFollowsItsFolder()
    {
        string endpoint = Start(["plain", "keeper"], archiving: "keeper")[0];
        ToolResult failing = await UntilAsync(endpoint, "problem  keeper: ");
        Assert.Equal(1, failing.Code);
        Assert.Matches(
            $"status   failing\nnewest   unknown: .*\n(.*\n)*.* does not exist\nfix      .*archive: {PosixShell.Sudo}install -d",
            failing.Output);
        await UntilAsync(endpoint, "member keeper has an archive job that fails", "doctor");

        Directory.CreateDirectory(Archive);
        await UntilAsync(endpoint, "OK", "put", "k", "v");
        await UntilAsync(endpoint, "proof    passed for ");
        await UntilAsync(endpoint, "problem  plain: runs without --archive-url");
        JsonArray members = JsonNode.Parse((await UntilAsync(endpoint, "keeper", "member", "list", "-w", "json")).Output)!["members"]!
            .AsArray();
        string keeper = (string)members.Single(static one => (string?)one!["name"] == "keeper")!["clientURLs"]![0]!;
        ulong plain = (ulong)members.Single(static one => (string?)one!["name"] == "plain")!["ID"]!;
        await UntilAsync(endpoint = keeper, "removed from cluster", "member", "remove", $"{plain:x}");
        ToolResult healthy = await UntilAsync(endpoint, "\"healthy\":true", "archive", "status", "-w", "json");
        Assert.Equal(0, healthy.Code);
        JsonNode json = JsonNode.Parse(healthy.Output)!;
        Assert.Equal(
            ($"file://{Archive}", "keeper", true), ((string?)json["url"], (string?)json["writer"], (bool)json["lastProof"]!["passed"]!));
        Assert.True((DateTime)json["oldest"]!["time"]! <= (DateTime)json["newest"]!["time"]!);

        await UntilAsync(endpoint, "User root created", "user", "add", "root:pass");
        await UntilAsync(endpoint, "Enabled", "auth", "enable");
        await UntilAsync(endpoint, "name a user with --user");
        await UntilAsync(endpoint, "writer   keeper", "--user=root:pass", "archive", "status");
    }

    /// <summary>Repeats a command, by default the status, until it prints a text.</summary>
    private static Task<ToolResult> UntilAsync(string endpoint, string text, params string[] command) =>
        OurMembers.UntilAsync(endpoint, text, command.Length > 0 ? command : ["archive", "status"]);

    private string[] Start(string[] names, string archiving) =>
        _members.Start(names, name => name == archiving ? [$"--archive-url=file://{Archive}"] : []);
}
