using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Go's 3.4 needs new passwords in the log in clear text. They go no further than it needs them.</summary>
public sealed class ClearPasswordTests : IDisposable
{
    private const string Added = "added-walrus", Changed = "changed-walrus";

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void AfterTheMove_TheLogHasNone_AndGoAcceptsThemAgain()
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--bcrypt-cost=4");
        member.Ctl.Run("put", "k", "v");
        member.Stop();
        member.Start(EtcdProgram.Ours);

        AddUsers(member.Ctl);
        member.Stop();

        Assert.All(FilesIn(member.DataDirectory), static file => AssertHasNoPassword(File.ReadAllBytes(file)));
        member.Start(EtcdProgram.Debian());
        AssertLogsIn(member.Ctl);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task BesideGo_TheArchiveHasNone_AndItsRestoreAcceptsThem(int proposer)
    {
        string archive = Directory.CreateDirectory(_folder.Combine("archive")).FullName, url = $"file://{archive}";
        using var cluster = new ProcessCluster(
            [new(EtcdProgram.Ours, ["--archive-url", url]), new MemberPlan(EtcdProgram.Debian(), [])], "--bcrypt-cost=4");
        await Wait.ForTextAsync(() => cluster.Members[0].Log, "archived a base");

        AddUsers(cluster.Members[proposer].Ctl);

        cluster.Members.ForEach(static member => AssertLogsIn(member.Ctl));
        // A stop waits only two seconds for the archive, and hashing the passwords can take longer on a busy machine.
        cluster.Members[0].Ctl.As($"root:{Added}").Run("put", "last", "v");
        string[] export = ["archive", "export", url, _folder.Combine("last.db"), "--rev=2"];
        await Wait.UntilAsync(() => RealTool.Run(OurProgram.Native("etcdutl"), export).ExitCode == 0, "the archive lacks the last write");
        cluster.Members[0].Stop();
        // The notes of the retention have only a name.
        string[] objects = [.. FilesIn(archive).Where(static file => !file.Contains("/keep-", StringComparison.Ordinal))];
        Assert.All(objects, static file => AssertHasNoPassword(Encoding.UTF8.GetBytes(
            RealTool.Run("/bin/sh", ["-c", """cat "$0"; tail -n +3 "$0" | zstd -dcfq""", file]).Succeeded().Output)));
        string data = _folder.Combine("restored");
        RealTool.Run(OurProgram.Native("etcdutl"), ["restore", url, "--copy", "--name", "default", "--data-dir", data]).Succeeded();
        using var restored = new EtcdProcess(EtcdProgram.Ours, data);
        restored.Start();
        AssertLogsIn(restored.Ctl);
    }

    private static void AddUsers(Etcdctl ctl)
    {
        ctl.Run("user", "add", $"root:{Added}");
        ctl.Run("user", "add", $"ann:{Added}");
        ctl.RunWithInput($"{Changed}\n", "user", "passwd", "ann", "--interactive=false");
        ctl.Run("user", "grant-role", "root", "root");
        ctl.Run("auth", "enable");
    }

    private static void AssertLogsIn(Etcdctl ctl)
    {
        ctl.As($"root:{Added}").Run("user", "get", "root");
        ctl.As($"ann:{Changed}").Run("user", "get", "ann");
        Assert.NotEqual(0, ctl.As($"ann:{Added}").Try("user", "get", "ann").ExitCode);
    }

    private static string[] FilesIn(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories);

    private static void AssertHasNoPassword(byte[] bytes) => Assert.Equal(-1, bytes.AsSpan().IndexOf("-walrus"u8));
}
