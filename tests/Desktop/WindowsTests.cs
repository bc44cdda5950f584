using Etcd.TestKit;

namespace Desktop;

public sealed class WindowsTests(Wine wine) : SystemTests(wine), IClassFixture<Wine>
{
    /// <summary>A defragmentation replaces the database in three steps. These are the files that a kill between them leaves.</summary>
    [Fact]
    public async Task Start_AfterAKillWhileTheDatabaseWasReplaced_HasAllData()
    {
        using var member = new DesktopMember(Machine);
        string aside = member.Database + ".etcd-replaced";
        member.Start();
        await WriteAsync(member, "kept");
        await member.PressControlCAsync();
        Action[] kills =
        [
            () => File.Move(member.Database, aside),
            () => File.WriteAllText(aside, "the old database"),
            () => File.WriteAllText(member.Database + ".etcd-deleted", "the old database"),
        ];

        foreach (Action leaveFiles in kills)
        {
            leaveFiles();
            member.Start();
            await RequireAsync(member, "kept");
            member.Kill();

            Assert.Empty(Directory.GetFiles(member.Data, "*.etcd-*", SearchOption.AllDirectories));
        }
    }

    [Fact]
    public void Console_ShowsLettersOutsideItsCodePage()
    {
        const string InTerminal = """SHELL=/bin/sh script -qc "stty cols 100 rows 30; '$1' '$2' Größe" /dev/null""";

        Assert.Contains("\"Größe\"", Machine.RunInShell(InTerminal, OurProgram.Jit("etcdctl")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Snapshot_SavedToADevice_IsWrittenAsAStream()
    {
        using var member = new DesktopMember(Machine);
        member.Start();
        await WriteAsync(member, "any");

        ToolResult saved = Machine.Run(
            OurProgram.Jit("etcdctl"), $"--endpoints={member.Url}", "--dial-timeout=3m", "snapshot", "save", "NUL").Succeeded();

        Assert.DoesNotContain("NUL.part", saved.Error, StringComparison.Ordinal);
    }
}
