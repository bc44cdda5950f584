using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Go's etcd has stored two names in Latin-1 that are one name when read as UTF-8.</summary>
public sealed class AmbiguousNameTests
{
    [Theory]
    [InlineData("user add --no-password")]
    [InlineData("role add")]
    public void Start_IsRejected_AndSucceedsAfterThePrintedFix(string add)
    {
        using var folder = new TempDirectory();
        using var member = EtcdProcess.StartNew(folder, EtcdProgram.Debian());
        RunInBash(member, $@"etcdctl {add} $'gr\xfcn' && etcdctl {add} $'gr\xf6n'");
        member.Stop();

        member.Launch(EtcdProgram.Ours);

        Assert.Equal(1, member.WaitForEnd());
        string fix = (string)JsonNode.Parse(member.Log.Trim().Split('\n')[^1])!["cure"]!;
        member.Start(EtcdProgram.Debian());
        RunInBash(member, fix.Split(": ")[^1]);
        member.Stop();
        member.Start(EtcdProgram.Ours);
    }

    private static void RunInBash(EtcdProcess member, string commands)
    {
        string tools = Path.GetDirectoryName(RealTool.Require("etcdctl", "etcd-client"))!;
        RealTool.Run("/usr/bin/env", [$"PATH={tools}", $"ETCDCTL_ENDPOINTS={member.Endpoint}", "/bin/bash", "-c", commands]).Succeeded();
    }
}
