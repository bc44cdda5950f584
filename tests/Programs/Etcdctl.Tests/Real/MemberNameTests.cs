using Etcd.Cli;
using Etcd.TestKit;
using Etcdctl.Cli;
using static Etcdctl.Tests.Real.OurMembers;

namespace Etcdctl.Tests.Real;

/// <summary>Commands take a member's name where Go's tool takes only its ID.</summary>
public sealed class MemberNameTests
{
    private static readonly (ulong, string)[] s_members = [(0x11, "a"), (0x22, "11"), (0x33, "twin"), (0x44, "twin"), (0x55, "")];

    [Theory]
    [InlineData("a", 0x11UL)]
    [InlineData("11", 0x11UL)]
    [InlineData("0022", 0x22UL)]
    [InlineData("b", null)]
    [InlineData("", null)]
    public void Find_IdBeforeName(string word, ulong? id) => Assert.Equal(id, MemberArgument.Find(word, s_members));

    [Fact]
    public void Find_NameOfSeveral_ListsTheirIds() => Assert.EndsWith(
        "twin (33), twin (44)", Assert.Throws<ExitException>(() => MemberArgument.Find("twin", s_members)).Message,
        StringComparison.Ordinal);

    [Fact, SystemTest]
    public async Task MemberCommands_NamesThatAreHexToo_MeanTheMembers()
    {
        using var members = new OurMembers();
        string[] urls = members.Start(["a", "b", "third"], static _ => []);
        foreach (string name in (string[])["a", "b", "third"])
            await UntilAsync(urls[0], $"started, {name},", "member", "list");

        await UntilAsync(string.Join(',', urls), "Leadership transferred", "move-leader", "a");
        await UntilAsync(urls[0], "can only promote a learner", "member", "promote", "b");
        await UntilAsync(urls[0], "member not found", "member", "remove", "c");
        ToolResult unknown = await UntilAsync(urls[0], "no member has that name either", "member", "remove", "zz");
        Assert.Equal(128, unknown.Code);
        Assert.StartsWith("Error: bad member ID arg (strconv.ParseUint: parsing \"zz\"", unknown.Complaint, StringComparison.Ordinal);
        await UntilAsync(urls[0], "removed from cluster", "member", "remove", "third");

        string list = (await UntilAsync(urls[0], "started", "member", "list")).Output;
        string[] b = list.Split('\n').Single(static line => line.Contains(", b,", StringComparison.Ordinal)).Split(", ");
        await UntilAsync(urls[0], $"{b[0]} updated", "member", "update", "b", $"--peer-urls={b[3]},http://127.0.0.1:{Ports.Next()}");
        var old = new ToolInput { Environment = new Dictionary<string, string> { ["ETCDCTL_API"] = "2" } };
        ToolResult updated = await Tool.RunAsync(old, "--endpoints", urls[0], "--total-timeout=60s", "member", "update", "b", b[3]);
        Assert.Equal($"Updated member with ID {b[0]} in cluster\n", updated.Output + updated.Error);
    }
}
