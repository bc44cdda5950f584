using Etcd.Pki.Checking;
using Etcd.TestKit;

namespace Etcd.Pki.Tests.Checking;

/// <summary>A name from somebody else's certificate stays one argument of the command that a check prints.</summary>
[SystemTest]
public sealed class PrintedCommandTests
{
    [Theory]
    [InlineData("alice", "user|add|alice|--no-password|user|grant-role|alice|ROLE|")]
    [InlineData("a$(echo b)", "user|add|a$(echo b)|--no-password|user|grant-role|a$(echo b)|ROLE|")]
    [InlineData("a'; echo `b`", "user|add|a'; echo `b`|--no-password|user|grant-role|a'; echo `b`|ROLE|")]
    [InlineData("--user=x", "user|add|--no-password|--|--user=x|user|grant-role|--|--user=x|ROLE|")]
    public void AddUser_InAShell_PassesTheNameAsItIs(string name, string words)
    {
        Assert.SkipUnless(File.Exists("/bin/sh") && !OperatingSystem.IsWindows(), "needs a POSIX shell");

        ToolResult shell = RealTool.Run("/bin/sh", ["-c", $"etcdctl() {{ printf '%s|' \"$@\"; }}; {Fixes.AddUser(name)}"]);

        Assert.Equal(words, shell.Succeeded().Output);
    }
}
