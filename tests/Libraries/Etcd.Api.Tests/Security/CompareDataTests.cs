using Etcd.Api.Tests.Support;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Corruption;

namespace Etcd.Api.Tests.Security;

/// <summary>A monitor learns which members differ, and no hash.</summary>
public sealed class CompareDataTests
{
    private const string Path = "/monitorpb.Monitor/Compare", HashPath = "/etcdserverpb.Maintenance/HashKV";

    [Fact]
    public async Task Compare_OneMemberDiffers_GivesItAnotherGroup()
    {
        IReadOnlyList<MemberHash> others = [];
        await using SecuredServer server = await SecuredServer.StartAsync(
            through: member => InterceptedMember.Wrap(member, nameof(IMember.AskForHashesAsync), _ => Task.FromResult(others)));
        (string, string) monitor = await server.AddUserAsync("mo", "etcd:monitor");
        uint hash = (await server.Client.CallAsync<HashKVResponse>(HashPath, new HashKVRequest(), server.Root)).Hash;
        others = [new(2, hash + 1, -1, 1), new(1, hash, -1, 1)];

        CompareDataResponse compared = await server.Client.CallAsync<CompareDataResponse>(Path, new CompareDataRequest(), monitor);
        CompareDataResponse ofRoot = await server.Client.CallAsync<CompareDataResponse>(Path, new CompareDataRequest(), server.Root);

        Assert.Equal([(1, 1), (2, 2), (server.Server.Member.MemberId, 1)], compared.Members.Select(static one => (one.Id, one.Group)));
        Assert.Equal((false, true, 0), (compared.MayHash, ofRoot.MayHash, ofRoot.Members.Count));
    }
}
