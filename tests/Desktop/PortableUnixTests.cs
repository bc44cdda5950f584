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
}
