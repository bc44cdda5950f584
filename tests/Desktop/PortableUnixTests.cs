using Etcd.TestKit;

namespace Desktop;

public sealed class PortableUnixTests(StandIn unix) : SystemTests(unix), IClassFixture<StandIn>
{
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

    [Fact]
    public async Task Output_ThatCannotBeDelivered_EndsTheCommandWithAnError()
    {
        using var member = new DesktopMember(Machine);
        member.Start();
        await WriteAsync(member, "more than a pipe holds");
        string etcdctl = $"set -o pipefail; \"$0\" --endpoints={member.Url} --dial-timeout=3m --command-timeout=3m";
        int Run(string command) => Machine.Run("bash", "-c", $"{etcdctl} {command}", OurProgram.Jit("etcdctl")).ExitCode;

        Assert.Equal(141, Run("snapshot save - | true"));
        Assert.Equal(141, Run("watch --prefix --rev=1 k | true"));
        Assert.Equal(1, Run("get --keys-only k1 >/dev/full"));
        Assert.Equal(0, Run("get --prefix k | true"));
    }
}
