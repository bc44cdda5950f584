using System.Diagnostics;
using Desktop.Guide;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Desktop;

/// <summary>What must work at a developer's desk. Each stand-in inherits these tests.</summary>
public abstract class SystemTests(StandIn system)
{
    private const int Keys = 60;

    /// <summary>Together they make the database outgrow its map several times.</summary>
    private static readonly string s_padding = new('x', 50_000);

    /// <summary>One example listens on etcd's usual ports, and the stand-ins share a network.</summary>
    private static readonly Lock s_usualPorts = new();

    protected StandIn Machine => system;

    [Theory]
    [InlineData("Foundation", "-namespace", "Etcd.Foundation.Tests.Files")]
    [InlineData("Bolt")]
    [InlineData("Wal")]
    [InlineData("Store", "-namespace", "Etcd.Store.Tests.Backend")]
    public void StorageTests_Pass(string project, params string[] filter) =>
        Assert.Matches(@"Total: [1-9]\d+, Errors: 0, Failed: 0", RunTests(project, filter));

    [Fact]
    public void Examples_OfTheGuide_Run() => RunExamples(GuideProgram.Build(system.NewFolder(), system.HasTls));

    [Fact]
    public async Task ThreeMembers_KeepTheirData_ThroughAKillADefragmentationAndARestore_AndGoOpensIt()
    {
        using DesktopMember a = new(system, "a"), b = new(system, "b"), c = new(system, "c"), restored = new(system);
        string[] flags = [$"--initial-cluster=a={a.PeerUrl},b={b.PeerUrl},c={c.PeerUrl}", "--max-cluster-version=3.5"];
        Array.ForEach([a, b, c], member => member.Start(flags));
        await WriteAsync(c, "old");
        c.Kill();
        await WriteAsync(a, "new");
        c.Start(flags);
        await RequireAsync(c, "new");

        Tool("etcdctl", $"--endpoints={c.Url}", "--dial-timeout=3m", "--command-timeout=3m", "defrag");
        await RequireAsync(c, "new");
        string snapshot = system.PathFor(c.Data + ".db");
        Tool("etcdctl", $"--endpoints={c.Url}", "--dial-timeout=3m", "snapshot", "save", snapshot);
        Array.ForEach([a, b, c], static member => member.Kill());
        Tool("etcdutl", "snapshot", "restore", snapshot, $"--data-dir={system.PathFor(restored.Data)}");
        restored.Start("--max-cluster-version=3.5");
        await RequireAsync(restored, "new");
        await restored.PressControlCAsync();
        Assert.Contains("received signal; shutting down", restored.Log, StringComparison.Ordinal);
        Tool("etcdutl", "defrag", $"--data-dir={system.PathFor(restored.Data)}");

        // Wine turns an ACL into a mode, and gives the user's rights to the group too.
        Assert.False(File.GetUnixFileMode(restored.Database).HasFlag(UnixFileMode.OtherRead));
        string log = restored.Data + ".go.log";
        string[] ofGo = [.. restored.UrlFlags, $"--data-dir={restored.Data}", $"--log-outputs={log}"];
        using var go = new Daemon(Process.Start(OurProgram.StartInfo(RealTool.RequireEtcd35("etcd"), ofGo))!, log);
        await RequireAsync(restored, "new");
    }

    [Fact]
    public async Task Recover_ReplacesTheMembersFolder()
    {
        using var member = new DesktopMember(system);
        member.Start();
        await WriteAsync(member, "kept");
        member.Kill();

        Tool("etcdutl", "recover", "--yes", $"{system.PathFor(member.Data)}:{system.PathFor(member.Data + "/member/wal")}");
        member.Start();

        Assert.Single(Directory.GetDirectories(member.Data, "member.before-restore-*"));
        await RequireAsync(member, "kept");
    }

    [Fact]
    public async Task SecondServer_OnTheSameDirectory_IsRejected()
    {
        using DesktopMember first = new(system), second = new(system) { Data = first.Data };
        first.Start();
        await WriteAsync(first, "kept");

        second.Start();
        await second.WaitForExitAsync();

        Assert.Contains("another etcd process uses this data directory", second.Log, StringComparison.Ordinal);
        Assert.Contains("run production servers on Linux", first.Log, StringComparison.Ordinal);
        await RequireAsync(first, "kept");
    }

    [Fact]
    public async Task SecondServer_OnTheSamePort_NamesACommandOfThatSystem()
    {
        using var first = new DesktopMember(system);
        first.Start();
        await WriteAsync(first, "any");

        ToolResult second = system.Run(OurProgram.Jit("etcd"), first.UrlFlags);

        Assert.Contains("bind: address already in use", second.Error, StringComparison.Ordinal);
        Assert.Contains(system is Wine ? "(netstat -ano" : "(lsof -nP", second.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Output_ThatCannotBeDelivered_EndsTheCommandWithAnError()
    {
        using var member = new DesktopMember(system);
        member.Start();
        await WriteAsync(member, "more than a pipe holds");
        string etcdctl = $"set -o pipefail; \"$@\" --endpoints={member.Url} --dial-timeout=3m --command-timeout=3m";
        int Run(string command) => system.RunInShell($"{etcdctl} {command}", OurProgram.Jit("etcdctl")).ExitCode;

        Assert.Equal(141, Run("snapshot save - | true"));
        Assert.Equal(141, Run("watch --prefix --rev=1 k | true"));
        long lease = (await member.CallAsync(static (client, token) => client.Lease.GrantAsync(Wait.Limit, token))).ID;
        Assert.Equal(141, Run($"lease keep-alive {lease:x} | true"));
        Assert.Equal(141, Run("lock name | true"));
        Assert.Equal(141, Run("elect name me | true"));
        Assert.Equal(1, Run("get --keys-only k1 >/dev/full"));
        Assert.Equal(0, Run("get --prefix k | true"));
    }

    [Theory]
    [InlineData("--socket-reuse-port")]
    [InlineData("--memory-mlock")]
    [InlineData("--seal-keys")]
    [InlineData("rehearse")]
    [InlineData("secret")]
    public void WhatNeedsLinux_IsRejectedByName(string argument)
    {
        ToolResult result = system.Run(OurProgram.Jit("etcd"), argument);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains($"{argument} works only on Linux", result.Error, StringComparison.Ordinal);
    }

    /// <summary>The tool writes its file with one call, as the log does with a record.</summary>
    [Fact]
    public void Write_ThatFillsTheDiskHalfway_Fails()
    {
        RealTool.RequireRoot();
        string disk = system.NewFolder(), input = Path.Combine(system.NewFolder(), "response.json");
        File.WriteAllText(input, $$"""{"cert":"{{s_padding}}"}""");
        RealTool.Run("mount", ["-t", "tmpfs", "-o", "size=16k", "small", disk]).Succeeded();
        try
        {
            ToolResult result = system.Run(OurProgram.Jit("cfssljson"), "-bare", "-f", system.PathFor(input), system.PathFor(disk + "/a"));

            Assert.Equal(1, result.ExitCode);
            Assert.Empty(Directory.GetFiles(disk));
        }
        finally
        {
            RealTool.Run("umount", ["--lazy", disk]).Succeeded();
        }
    }

    [Fact]
    public void Check_OfTheService_SaysThatThereIsNone() =>
        Assert.Contains("service exists only on Linux", system.Run(OurProgram.Jit("etcd"), "check").Output, StringComparison.Ordinal);

    [Fact]
    public void Doctor_ForAStoppedMember_AdvisesNoService()
    {
        using var stopped = new DesktopMember(system);

        string report = system.Run(OurProgram.Jit("etcdctl"), $"--endpoints={stopped.Url}", "doctor").Output;

        Assert.Contains("with the same command as before", report, StringComparison.Ordinal);
        Assert.DoesNotContain("systemctl", report, StringComparison.Ordinal);
    }

    private protected static async Task WriteAsync(DesktopMember member, string value)
    {
        for (int key = 0; key < Keys; key++)
            await member.CallAsync((client, token) => client.Kv.PutAsync($"k{key}", value + s_padding, cancellationToken: token));
    }

    private protected static async Task RequireAsync(DesktopMember member, string value)
    {
        for (int key = 0; key < Keys; key++)
            Assert.Equal(value + s_padding, await member.CallAsync((client, token) => client.Kv.GetStringAsync($"k{key}", token)));
    }

    private protected void RunExamples(string program, params string[] arguments)
    {
        ToolResult result;
        lock (s_usualPorts)
            result = system.Run(program, arguments);

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        Assert.EndsWith($"{GuideFragment.ReadAll().Count} examples ran", result.Output.Trim(), StringComparison.Ordinal);
    }

    /// <returns>The report.</returns>
    private protected string RunTests(string project, params string[] filter)
    {
        ToolResult result = system.Run(TestProgram(project), ["-noColor", "-trait-", "Tier=System", .. filter]);

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        return result.Output;
    }

    private static string TestProgram(string project)
    {
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        string name = $"Etcd.{project}.Tests";
        return Path.GetFullPath(Path.Combine(Golden.Root, "../Libraries", name, "bin", framework.Parent!.Name, framework.Name, name));
    }

    private void Tool(string name, params string[] arguments) => system.Run(OurProgram.Jit(name), arguments).Succeeded();
}
