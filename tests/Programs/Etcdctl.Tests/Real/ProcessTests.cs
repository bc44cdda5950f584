using System.Diagnostics;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary>What can only be tested with a separate process: raw bytes on the command line, signals, exit codes.</summary>
[SystemTest]
public class ProcessTests(RealEtcdFixture fixture)
{
    private static string Program => OurProgram.Native("etcdctl");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Arguments_NotUtf8_ReachTheServerUnchanged()
    {
        string endpoint = (await fixture.ServerAsync()).Endpoint;
        using Process put = Start("/bin/sh", "-c", "exec \"$0\" put process/bytes \"$(printf '\\377\\001\\303\\050')\" --endpoints \"$1\"", Program, endpoint);
        await put.WaitForExitAsync(Cancelled);
        Assert.Equal(0, put.ExitCode);

        Assert.Equal("\\xff\\x01\\xc3\\x28\n", (await Tool.RunAsync("get", "process/bytes", "--hex", "--print-value-only", "--endpoints", endpoint)).Output);
    }

    [Fact]
    public async Task Interrupt_Lock_IsReleasedAndTheExitIsClean()
    {
        RealEtcd server = await fixture.ServerAsync();
        using Process holder = Start(Program, "lock", "process/lock", "--endpoints", server.Endpoint);
        Assert.StartsWith("process/lock/", await holder.StandardOutput.ReadLineAsync(Cancelled), StringComparison.Ordinal);

        await SignalAsync(holder, "INT");

        Assert.Equal(0, holder.ExitCode);
        Assert.Empty((await Tool.RunAsync("get", "--prefix", "process/lock/", "--endpoints", server.Endpoint)).Output);
    }

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("TERM", 143)]
    public async Task Interrupt_Watch_KillsIt(string signal, int code)
    {
        RealEtcd server = await fixture.ServerAsync();
        await Tool.RunAsync("put", "process/watch", "1", "--endpoints", server.Endpoint);
        using Process watcher = Start(Program, "watch", "process/watch", "--rev", "1", "--endpoints", server.Endpoint);
        Assert.Equal("PUT", await watcher.StandardOutput.ReadLineAsync(Cancelled));

        await SignalAsync(watcher, signal);

        Assert.Equal(code, watcher.ExitCode);
    }

    [Fact]
    public async Task MakeMirror_DestinationAwayForAWhile_CatchesUp()
    {
        string source = (await fixture.ServerAsync()).Endpoint;
        await using RealEtcd destination = await RealEtcd.StartAsync();
        await Tool.RunAsync("put", "process/mirror/a", "1", "--endpoints", source);
        using Process mirror = Start(
            Program, "make-mirror", "--prefix", "process/mirror/", "--dest-prefix", "copy/", "--endpoints", source, "--command-timeout", "1s", destination.Endpoint);
        await UntilCopiedAsync(destination, "copy/a\n1\n");

        await destination.StopAsync();
        await Tool.RunAsync("put", "process/mirror/b", "2", "--endpoints", source);
        await Tool.RunAsync("del", "process/mirror/a", "--endpoints", source);
        string? complaint;
        do
            complaint = await mirror.StandardError.ReadLineAsync(Cancelled);
        while (complaint?.Contains("the source", StringComparison.Ordinal) == true); // A busy machine can take a second, too.
        // The stop may also cut off the response to the first put.
        Assert.Matches("^waiting for the destination: (context deadline exceeded|rpc error: code = Unavailable) ", complaint);
        await destination.StartAgainAsync();

        await UntilCopiedAsync(destination, "copy/b\n2\n");
        mirror.Kill();
    }

    [Fact]
    public async Task MakeMirror_ValueAboveTheDefaultLimit_IsLeftToTheServers()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--max-request-bytes", "5000000");
        string value = new('x', 2_600_000);
        Assert.Equal(0, (await Tool.RunAsync("put", "large/a", value, "--max-request-bytes", "5000000", "--command-timeout", "1m", "--endpoints", server.Endpoint)).Code);
        using Process mirror = Start(Program, "make-mirror", "--prefix", "large/", "--dest-prefix", "copy/", "--endpoints", server.Endpoint, server.Endpoint);

        await UntilCopiedAsync(server, $"copy/a\n{value}\n").WaitAsync(TimeSpan.FromMinutes(1), Cancelled);
        mirror.Kill();
    }

    [Fact]
    public async Task AuthoritiesOfTheMachine_AreReadOnlyWithoutCacert()
    {
        using var folder = new TempDirectory();
        await Tool.RunAsync("pki", "up", "--members", "a=127.0.0.1", "--out", folder.Path);
        await using RealEtcd server = await RealEtcd.StartAsync("--cert-file", folder.Combine("a/ssl/server.pem"), "--key-file", folder.Combine("a/ssl/server-key.pem"));
        string authority = folder.Combine("ca/ca.pem");
        var unused = new WatchedFile(authority, folder.Combine("machines.pem"));

        Assert.Equal("OK\n", Run(unused.Path, "put", "k", "v", "--cacert", authority));
        Assert.Equal(authority + "\n", Run(authority, "lock", "name", "printenv", "SSL_CERT_FILE"));
        unused.AssertUnread();

        string Run(string machines, params string[] arguments) => RealTool.Run(
            Program, ["--endpoints", "https://" + server.Endpoint, "--dial-timeout=30s", "--command-timeout=30s", .. arguments],
            environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["SSL_CERT_FILE"] = machines }).Succeeded().Output;
    }

    [Fact]
    public async Task SnapshotRestore_WithoutDataDirectory_FillsTheMembersOwn_AlsoOnANewDisk()
    {
        using var folder = new TempDirectory();
        await Tool.RunAsync("snapshot", "save", folder.Combine("s.db"), "--endpoints", (await fixture.ServerAsync()).Endpoint);
        Directory.CreateDirectory(folder.Combine("default.etcd/lost+found"));

        RealTool.Run("/bin/sh", ["-c", "cd \"$1\" && exec \"$0\" snapshot restore s.db", Program, folder.Path]).Succeeded();

        Assert.True(File.Exists(folder.Combine("default.etcd/member/snap/db")));
    }

    [Fact]
    public async Task Terminal_GetsNoEscapeCodes()
    {
        using Process process = Start("script", "-qc", $"TERM=xterm {Program} version", "/dev/null");

        Assert.StartsWith("etcdctl version: ", await process.StandardOutput.ReadToEndAsync(Cancelled), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ExitCode_IsTheCommands()
    {
        using Process process = Start(Program, "get");
        await process.WaitForExitAsync(Cancelled);

        Assert.Equal(128, process.ExitCode);
        Assert.Equal("Error: get command needs one argument as key and an optional argument as range_end\n", await process.StandardError.ReadToEndAsync(Cancelled));
    }

    private static async Task UntilCopiedAsync(RealEtcd destination, string content)
    {
        await Wait.UntilAsync(
            async () => (await Tool.RunAsync("get", "--prefix", "copy/", "--endpoints", destination.Endpoint)).Output == content);
    }

    private static Process Start(string program, params string[] arguments) => Process.Start(new ProcessStartInfo(program, arguments)
    {
        UseShellExecute = false,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    private static async Task SignalAsync(Process process, string signal)
    {
        using Process kill = Process.Start("/bin/kill", [$"-{signal}", process.Id.ToString()]);
        await kill.WaitForExitAsync(Cancelled);
        await process.WaitForExitAsync(Cancelled);
    }
}
