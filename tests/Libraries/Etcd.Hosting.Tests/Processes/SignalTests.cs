using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Hosting.Tests.Processes;

/// <summary>How the process answers signals, seen by its parent. .NET hides whether a child died of a signal or exited with 128 + its number;
/// systemd does not, and Python does not either.</summary>
[SystemTest]
public sealed class SignalTests
{
    /// <summary>Starts the server, sends signals one after the other once it serves, and prints how it ended.</summary>
    private const string Script = """
        import signal, subprocess, sys
        server = subprocess.Popen(sys.argv[2:], stderr=subprocess.PIPE, text=True)
        for line in server.stderr:
            if "serving client traffic" in line:
                break
        for name in sys.argv[1].split(","):
            server.send_signal(signal.Signals[name])
        rest = server.stderr.read()
        print(server.wait(), "closed etcd server" in rest)
        """;

    [Theory]
    [InlineData("SIGTERM", -15)]
    [InlineData("SIGINT", -2)]
    [InlineData("SIGUSR1,SIGUSR2,SIGPIPE,SIGALRM,SIGTERM", -15)]
    public void Signal_EndsTheServerAsItEndsGos(string signals, int status)
    {
        using var folder = new TempDirectory();
        string[] flags =
        [
            EtcdProgram.Ours, $"--data-dir={folder.Combine("data")}", "--unsafe-no-fsync",
            "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0",
        ];
        ToolResult result = RealTool.Run(RealTool.Require("python3", "python3"), ["-c", Script, signals, .. flags]);
        Assert.Equal($"{status} True\n", result.Succeeded().Output);
    }
}
