using Etcd.TestKit;

namespace Desktop;

public sealed class PortableUnixTests(StandIn unix) : SystemTests(unix), IClassFixture<StandIn>
{
    [Fact]
    public void TestsOfTheTestServer_WithTheFrameworksTls_Pass() =>
        Assert.Matches(@"Total: [1-9]\d*, Errors: 0, Failed: 0, Skipped: 0", RunTests("Testing"));

    [Fact]
    public async Task SlowReports_ThatNobodyReads_EndTheirCommands()
    {
        using var member = new DesktopMember(Machine);
        member.Start("--enable-v2");
        await WriteAsync(member, "any");
        int Run(string command) => Machine.RunInShell($"set -o pipefail; {command} | true", OurProgram.Jit("etcdctl")).ExitCode;

        Assert.Equal(141, Run($"ETCDCTL_API=2 \"$@\" --endpoints={member.Url} --total-timeout=3m cluster-health --forever"));
        Assert.Equal(141, Run($"\"$@\" --endpoints={member.Url} --dial-timeout=3m make-mirror --prefix=k --dest-prefix=m {member.Url}"));
    }

    [Fact]
    public async Task Start_OnWhatAKillOnWindowsHasLeft_NamesTheDatabase()
    {
        using var member = new DesktopMember(Machine);
        member.Start("--snapshot-count=10");
        await WriteAsync(member, "kept");
        await Wait.ForTextAsync(() => member.Log, "saved snapshot");
        await member.PressControlCAsync();
        File.Move(member.Database, member.Database + ".etcd-replaced");

        member.Start();

        await Wait.ForTextAsync(() => member.Log, "snap/db.etcd-replaced, and the log begins");
    }
}
