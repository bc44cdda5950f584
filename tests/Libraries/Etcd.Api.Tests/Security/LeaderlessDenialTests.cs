using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>A member that has lost its leader cannot know whether a right was granted since.</summary>
public sealed class LeaderlessDenialTests
{
    [Fact]
    public async Task Call_ThatNeedsTheLeader_TimesOutSoThatItsClientTriesAnotherMember()
    {
        await using SecuredServer server = await StartAsync();
        await server.Client.AssertRefusedAsync(EtcdError.Timeout, PutPath, Put("other"), server.Ann);
        await server.Client.AssertRefusedAsync(EtcdError.Timeout, RangePath, Get("other"), server.Ann);
        await server.Client.AssertRefusedAsync(EtcdError.Timeout, SecuredServer.Auth + "UserList", new AuthUserListRequest(), server.Ann);
    }

    [Fact]
    public async Task Call_ThatThisMemberServesAlone_IsDeniedAtOnce()
    {
        await using SecuredServer server = await StartAsync();
        var serializable = new RangeRequest { Key = Bytes("other"), Serializable = true };
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, RangePath, serializable, server.Ann);
        await server.Client.AssertRefusedAsync(
            EtcdError.PermissionDenied, "/etcdserverpb.Maintenance/Defragment", new DefragmentRequest(), server.Ann);
    }

    private static async Task<SecuredServer> StartAsync()
    {
        bool hasLeader = true;
        SecuredServer server = await SecuredServer.StartAsync(through: member => InterceptedMember.Wrap(
            InterceptedMember.Wrap(member, $"get_{nameof(IMember.HasLeader)}", _ => hasLeader),
            nameof(IMember.ReadBarrierAsync),
            _ => hasLeader ? ValueTask.CompletedTask : ValueTask.FromException(new EtcdException(EtcdError.Timeout))));
        hasLeader = false;
        return server;
    }
}
