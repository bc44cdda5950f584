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
    public async Task Etcdctl_ReadsVariablesInAnyCase_AndRunsACmdFileByItsName()
    {
        using var member = new DesktopMember(Machine);
        member.Start();
        await WriteAsync(member, "any");
        string folder = Machine.NewFolder();
        File.WriteAllText(Path.Combine(folder, "tool.cmd"), "@echo ran %1\r\n");
        string variables = $"Etcdctl_Endpoints={member.Url} WINEPATH='{Machine.PathFor(folder)}'";

        ToolResult result = Machine.RunInShell($"{variables} \"$@\" --dial-timeout=3m lock name tool x", OurProgram.Jit("etcdctl"));

        Assert.Equal("ran x", result.Succeeded().Output.Trim());
    }

    [Fact]
    public async Task Restore_DataDirectoryOfAnEnvironmentFile_KeepsItsBackslashes()
    {
        using DesktopMember saved = new(Machine), restored = new(Machine);
        saved.Start();
        await WriteAsync(saved, "any");
        await saved.PressControlCAsync();
        string settings = restored.Data + ".env";
        File.WriteAllText(settings, $"ETCD_DATA_DIR={Machine.PathFor(restored.Data)}\r\n");

        Machine.Run(
            OurProgram.Jit("etcdutl"), "restore", Machine.PathFor(saved.Database), "--skip-hash-check",
            $"--env-file={Machine.PathFor(settings)}").Succeeded();

        Assert.True(File.Exists(restored.Database));
    }

    /// <summary>YAML reads these backslashes as a tab and a line break.</summary>
    [Fact]
    public void ConfigFile_PathThatDoubleQuotesChange_AsksForSingleQuotes()
    {
        string file = Path.Combine(Machine.NewFolder(), "etcd.yaml");
        File.WriteAllText(file, "name: a\r\ndata-dir: \"C:\\temp\\new\"\r\n");

        ToolResult result = Machine.Run(OurProgram.Jit("etcd"), $"--config-file={Machine.PathFor(file)}");

        Assert.Matches("line 2: .* in single quotes", result.Error);
    }

    [Fact]
    public void PrintedPath_WithASpace_HasTheQuotesOfCmd()
    {
        string folder = Machine.PathFor(Machine.NewFolder());

        ToolResult result = Machine.Run(OurProgram.Jit("etcdutl"), "restore", folder);

        Assert.Contains($"write \"file://{folder}\"", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Defragmentation_WithoutRoomForACopy_WarnsThatTheFileKeepsItsSize()
    {
        RealTool.RequireRoot();
        string disk = Machine.NewFolder();
        RealTool.Run("mount", ["-t", "tmpfs", "-o", "size=100m", "small", disk]).Succeeded();
        try
        {
            using var member = new DesktopMember(Machine) { Data = Path.Combine(disk, "data") };
            member.Start();
            await WriteAsync(member, "kept");

            Machine.Run(OurProgram.Jit("etcdctl"), $"--endpoints={member.Url}", "--dial-timeout=3m", "--command-timeout=3m", "defrag")
                .Succeeded();

            await Wait.ForTextAsync(() => member.Log, "the database file keeps its size");
            await RequireAsync(member, "kept");
        }
        finally
        {
            RealTool.Run("umount", ["--lazy", disk]).Succeeded();
        }
    }

    [Fact]
    public void AutomaticDefragmentation_IsRejectedByName() => Assert.Contains(
        "--auto-defrag does not work on Windows", Machine.Run(OurProgram.Jit("etcd"), "--auto-defrag").Error, StringComparison.Ordinal);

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
