using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Each program is started by a shell that allows core files.</summary>
public sealed class CoreDumpTests : IDisposable
{
    private static readonly string[] s_allowingCores = ["/bin/sh", "-c", """ulimit -c "$(ulimit -H -c)" && exec "$@" """, "sh"];

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Member_WritesNoCore()
    {
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data")) { Wrapper = s_allowingCores };
        member.Start();
        Assert.Matches(@"Max core file size +1 ", File.ReadAllText($"/proc/{member.ProcessId}/limits"));
    }

    [Fact]
    public void Etcdctl_WritesNoCore_ButTheCommandThatItRunsMay()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Ours);
        // The pause lets etcdctl lower its own limit again, after it has started the command.
        const string Command = "until grep 'core file size  *1 ' /proc/$PPID/limits; do sleep 0.1; done; ulimit -c; ulimit -H -c";
        string[] lines = RealTool.Run(
            s_allowingCores[0],
            [.. s_allowingCores[1..], OurProgram.Native("etcdctl"), $"--endpoints={member.Endpoint}", "lock", "a", "--", "sh", "-c", Command])
            .Succeeded().Output.Split('\n');
        Assert.Equal(lines[2], lines[1]);
    }
}
