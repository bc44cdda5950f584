using Etcd.Server.Boot;
using Etcd.Settings;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>Units that start etcd through a shell.</summary>
[SystemTest]
public sealed class ShellUnitTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\"${ETCD_NAME}\"" """)]
    [InlineData("/bin/sh -c 'exec etcd --name=a'")]
    public void ScriptThatOnlyStartsEtcd_IsRead(string start) => Assert.Equal(["--name=a"], ServerLaunch.FromUnit(Unit(start)).Arguments);

    [Theory]
    [InlineData("/bin/sh -c '. /etc/etcd.env; etcd'")]
    [InlineData("/bin/sh -c 'etcd --name $(hostname)'")]
    [InlineData("/bin/sh -c 'ETCD_DATA_DIR=/srv/etcd etcd'")]
    public async Task OtherScript_MakesAdoptNameTheWayOn(string start) => Assert.Matches(
        "--env-file", (await Assert.ThrowsAsync<BootException>(() => ManagedCluster.RunAsync("adopt", "--unit", Unit(start)))).Fix);

    private string Unit(string start)
    {
        File.WriteAllText(_folder.Combine("etcd.service"), $"[Service]\nEnvironment=ETCD_NAME=a\nExecStart={start}\n");
        return _folder.Combine("etcd.service");
    }
}
