using Etcd.Protocol.Rpc;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Server.Tests.Leases;

public sealed class LeaseWorkerTests
{
    [Fact]
    public async Task Leases_OfManyRounds_AreAllRevoked()
    {
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1));
        await member.Ready;
        ApplyResult[] granted = await Task.WhenAll(Enumerable.Range(1, 4000).Select(id =>
            member.ProposeAsync(RequestKind.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = 1 }.ToByteArray(), Identity.None, CancellationToken.None).AsTask()));
        Assert.All(granted, static result => Assert.Null(result.Error));
        await TestCluster.WaitUntilAsync(() => member.Leases.List().Length == 0, "leases stay");
    }
}
