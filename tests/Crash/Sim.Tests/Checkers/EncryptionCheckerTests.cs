using System.Text;
using Etcd.Foundation.Files;
using Etcd.Server;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class EncryptionCheckerTests
{
    [Theory]
    [InlineData("torn", null)]
    [InlineData("\n\u0003w/0\u0010", "encryption: plain data")]
    public void Check_ARestoreHasKeptATornFile_FindsOnlyPlainData(string content, string? finding)
    {
        const string Folder = "/data/member.before-restore-1";
        var world = new World(new RunPlan(11, 1, 0, TimeSpan.Zero, [], PlantedBug.None), new Scheduler(1, new Trace(null)))
        {
            Settings = new MemberOptions { DataDirectory = "/data", InitialCluster = World.InitialCluster(1), WalSegmentBytes = 64 << 10 },
            KeySources = [new MemoryKeySource()],
        };
        SimMember member = world.Add();
        member.Disk.CreateDirectory(Folder);
        using (IFile file = member.Disk.OpenFile($"{Folder}/db.tmp.proof", FileOpenMode.Truncate))
            file.Write(0, Encoding.ASCII.GetBytes(content));
        member.Boot(TimeSpan.Zero);
        new EncryptionChecker(world).Check();
        Assert.Equal(finding, world.Findings.All.Select(static each => each.Check).SingleOrDefault());
    }
}
