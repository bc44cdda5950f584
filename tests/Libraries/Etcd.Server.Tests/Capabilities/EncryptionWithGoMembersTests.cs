using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Keys;
using Google.Protobuf;

namespace Etcd.Server.Tests.Capabilities;

/// <summary>Member c says that it is Go's.</summary>
public sealed class EncryptionWithGoMembersTests
{
    private static readonly string s_initial = TestCluster.InitialCluster("a", "b", "c");

    [Fact]
    public async Task SwitchingOn_IsRejected_AndNothingIsEncrypted()
    {
        await using var cluster = new TestCluster();
        DisguiseC(cluster);
        await cluster.StartAsync("a", "b", "c");
        await cluster.StopAsync("a");
        BootException rejected = await Assert.ThrowsAsync<BootException>(() => cluster.StartOneAsync("a", s_initial, settings: WithKey));
        Assert.Contains("at http://c:2380 runs Go's etcd", rejected.Message);
        Assert.Empty(FileSearch.Find(RealFileSystem.Instance, cluster.DataDirectory("a"), "keyName"u8.ToArray()));
        await (await cluster.StartOneAsync("a", s_initial)).Ready;
    }

    [Fact]
    public async Task Snapshot_IsNotSentToIt()
    {
        var lines = new LogLines();
        await using var cluster = new TestCluster
        {
            Settings = static options => WithKey(options) with { SnapshotCount = 5, SnapshotCatchUpEntries = 1, CatchesUpFromDisk = false },
            Log = lines.Log,
        };
        await cluster.StartAsync("a", "b", "c");
        await cluster.StopAsync("c");
        // A new leader keeps no entries for anybody.
        foreach (string name in (string[])["a", "b"])
        {
            for (int i = 0; i < 20; i++)
                await PutAsync(await cluster.WaitForLeaderAsync());
            await cluster.StopAsync(name);
            await (await cluster.StartOneAsync(name, s_initial)).Ready;
        }
        DisguiseC(cluster);
        await cluster.StartOneAsync("c", s_initial);
        await Wait.UntilAsync(
            () => lines.All.Any(static line => line.Contains("cannot read an encrypted one", StringComparison.Ordinal)),
            "the leader did not say why");
        Assert.Equal(1, cluster["c"].Kv.CurrentRevision);
    }

    private static async Task PutAsync(Member member) =>
        await member.ProposeAsync(RequestKind.Put, new PutRequest { Key = ByteString.CopyFrom(1) }.ToByteArray(), Identity.None, default);

    private static MemberOptions WithKey(MemberOptions options) => options with { Keys = new Keyring([new MemoryKeySource()]) };

    private static void DisguiseC(TestCluster cluster) => cluster.Network.Disguises = static (url, versions) =>
        url == TestCluster.PeerUrl("c") ? versions with { Features = null } : versions;
}
