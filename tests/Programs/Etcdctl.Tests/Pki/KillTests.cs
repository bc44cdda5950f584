using Etcd.TestKit;

namespace Etcdctl.Tests.Pki;

/// <summary><c>pki up</c> and <c>pki rotate</c>, killed at each of their steps: existing files stay usable, and the next run completes the work.</summary>
/// <remarks>Every step ends with a rename. strace kills the process as it enters the n-th one, for n = 1, 2, … until the process ends earlier.</remarks>
[SystemTest]
public sealed class KillTests : IDisposable
{
    private const int KilledExitCode = 128 + 9;
    private const int MostSteps = 40;

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Up_KilledAtEveryStep_IsFinishedByRepeating()
    {
        int steps = await KillEverywhereAsync("start", ["pki", "up", "--members", "a=10.0.0.1", "--out"], [], async killed =>
        {
            Dictionary<string, string> keys = Keys(killed);
            await RunAsync("pki", "up", "--members", "a=10.0.0.1", "--out", killed);
            await AssertUsableAsync(killed);
            Assert.All(keys, key => Assert.Equal(key.Value, File.ReadAllText(key.Key)));
        });
        Assert.InRange(steps, 10, MostSteps);
    }

    [Fact(Explicit = true)]
    public async Task Rotate_KilledAtEveryStepOfEveryStage_StaysUsableAndIsFinishedByRepeating()
    {
        await RunAsync("pki", "up", "--members", "a=127.0.0.1", "--client-port=1", "--out", P("stage1"));
        for (int stage = 1; stage <= 3; stage++)
        {
            string start = $"stage{stage}";
            string[] stageFlag = ["--stage", stage.ToString()];
            int steps = await KillEverywhereAsync(start, ["pki", "rotate", "--out"], stageFlag, async killed =>
            {
                Dictionary<string, string> keys = Keys(Path.Combine(killed, "a"));
                await AssertUsableAsync(killed, mayHaveLeftovers: true);
                bool isUnderWay = File.Exists(Path.Combine(killed, "ca/next.pem"));
                Assert.Equal(isUnderWay, !(await RunAsync("pki", "rotate", "--out", killed)).Contains("no rotation is under way", StringComparison.Ordinal));
                await RunAsync(["pki", "rotate", "--out", killed, .. stageFlag]);
                await AssertUsableAsync(killed);
                Assert.Equal(keys, Keys(Path.Combine(killed, "a")));
            });
            Assert.InRange(steps, 3, MostSteps);
            Copy(P(start), P($"stage{stage + 1}"));
            await RunAsync(["pki", "rotate", "--out", P($"stage{stage + 1}"), .. stageFlag]);
        }
        await RunAsync("pki", "up", "--members", "a=127.0.0.1", "--out", P("stage4"));
    }

    // Runs the command on copies of a folder, killing it one step later each time. Returns how many steps it has.
    private async Task<int> KillEverywhereAsync(string start, string[] command, string[] flags, Func<string, Task> inspect)
    {
        string strace = RealTool.Require("strace", "strace");
        for (int step = 1; ; step++)
        {
            string copy = P($"{start}-killed{step}");
            Copy(P(start), copy);
            string[] inject = ["-f", "-qq", "-o", "/dev/null", "-e", "trace=?rename,?renameat,renameat2", "-e", $"inject=?rename,?renameat,renameat2:signal=KILL:when={step}"];
            Etcd.TestKit.ToolResult result = RealTool.Run(strace, [.. inject, OurProgram.Native("etcdctl"), .. command, copy, .. flags]);
            Assert.SkipWhen(result.Error.Contains("PTRACE", StringComparison.Ordinal), "this machine does not let one process trace another");
            if (result.ExitCode == 0)
                return step - 1;
            Assert.True(result.ExitCode == KilledExitCode, result.Error);
            await inspect(copy);
            Assert.True(step < MostSteps, "the command does not end");
        }
    }

    private static async Task AssertUsableAsync(string folder, bool mayHaveLeftovers = false)
    {
        foreach (string role in new[] { "a/ssl", "client" })
        {
            ToolResult check = await Tool.RunAsync("pki", "check", Path.Combine(folder, role));
            Assert.True(check.Code == 0, check.Output);
            // The other side's certificates under this one's trust.
            string other = role == "client" ? "a/ssl/server.pem" : "client/client.pem";
            check = await Tool.RunAsync("pki", "check", Path.Combine(folder, role, "ca.pem"), Path.Combine(folder, other));
            Assert.True(check.Code == 0, check.Output);
        }
        if (!mayHaveLeftovers)
            Assert.Empty(Directory.GetFiles(folder, "*.tmp", SearchOption.AllDirectories));
    }

    private static Dictionary<string, string> Keys(string folder) => !Directory.Exists(folder) ? [] :
        Directory.GetFiles(folder, "*-key.pem", SearchOption.AllDirectories).ToDictionary(static path => path, File.ReadAllText, StringComparer.Ordinal);

    private static async Task<string> RunAsync(params string[] arguments)
    {
        ToolResult result = await Tool.RunAsync(arguments);
        Assert.True(result.Code == 0, result.Error);
        return result.Output;
    }

    private static void Copy(string from, string to)
    {
        if (!Directory.Exists(from))
            return; // The folder that pki up is to make.
        foreach (string path in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, path));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(path, target);
        }
    }

    private string P(string name) => _folder.Combine(name);
}
