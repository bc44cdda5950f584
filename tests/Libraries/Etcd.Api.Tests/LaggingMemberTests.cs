using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Calls that are served from local state, at a member that has not applied an acknowledged entry yet.</summary>
public sealed class LaggingMemberTests
{
    private const string Lease = "/etcdserverpb.Lease/";

    /// <summary>What a secured server applies when the next call waits at its read barrier.</summary>
    private (RequestKind Kind, IMessage Request)? _missed;

    [Fact]
    public async Task AuthStatus_ShowsTheAcknowledgedChange()
    {
        await using ApiServer server = await StartBehindAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = "app" });

        var status = await server.Client.CallAsync<AuthStatusResponse>("/etcdserverpb.Auth/AuthStatus", new AuthStatusRequest());

        Assert.Equal(2ul, status.AuthRevision);
    }

    [Fact]
    public async Task LeaseList_ShowsTheAcknowledgedLease()
    {
        await using ApiServer server = await StartBehindAsync(RequestKind.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 });

        var listed = await server.Client.CallAsync<LeaseLeasesResponse>(Lease + "LeaseLeases", new LeaseLeasesRequest());

        Assert.Equal(7, Assert.Single(listed.Leases).ID);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lock_AfterAuthenticationWasSwitchedOff_NeedsNoUser(bool knowsLeader)
    {
        await using SecuredServer server = await StartSecuredAsync(knowsLeader);
        _missed = (RequestKind.AuthDisable, new AuthDisableRequest());

        var held = await server.Client.CallAsync<LockResponse>("/v3lockpb.Lock/Lock", new LockRequest { Name = Bytes("job") });

        Assert.StartsWith("job/", held.Key.ToStringUtf8(), StringComparison.Ordinal);
    }

    /// <summary>No member checks these rights when it applies the entry.</summary>
    [Theory]
    [InlineData(CompactPath)]
    [InlineData("/etcdserverpb.Maintenance/Alarm")]
    public async Task ChangeByRoot_AfterTheRoleWasRevoked_IsDenied(string path)
    {
        await using SecuredServer server = await StartSecuredAsync();
        await server.ManageAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "root" });
        _missed = (RequestKind.AuthUserRevokeRole, new AuthUserRevokeRoleRequest { Name = "ann", Role = "root" });
        IMessage request = path == CompactPath
            ? new CompactionRequest { Revision = 1 }
            : new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace };

        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, path, request, server.Ann);
    }

    [Fact]
    public async Task UserGet_WithATokenThatHasEnded_IsRejected()
    {
        await using SecuredServer server = await StartSecuredAsync();
        _missed = (RequestKind.AuthUserChangePassword, new AuthUserChangePasswordRequest { Name = "ann", Password = "other" });

        await server.Client.AssertRefusedAsync(
            EtcdError.InvalidAuthToken, SecuredServer.Auth + "UserGet", new AuthUserGetRequest { Name = "ann" }, server.Ann);
    }

    /// <summary>The keys come from the leader, so they may be newer than the rights that this member has applied.</summary>
    [Fact]
    public async Task KeysOfALease_AfterTheRoleWasRevoked_AreNotShown()
    {
        await using SecuredServer server = await StartSecuredAsync();
        await server.Client.CallAsync<LeaseGrantResponse>(Lease + "LeaseGrant", new LeaseGrantRequest { ID = 7, TTL = 600 }, server.Root);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", lease: 7), server.Root);
        _missed = (RequestKind.AuthUserRevokeRole, new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" });

        await server.Client.AssertRefusedAsync(
            EtcdError.PermissionDenied, Lease + "LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = 7, Keys = true }, server.Ann);
    }

    /// <summary>At no moment does the lease have a key that its caller may not read.</summary>
    [Fact]
    public async Task KeysOfALease_ThatLeftItBeforeTheRoleWasRevoked_AreNoReasonToDeny()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(through: member =>
            InterceptedMember.Wrap(member, nameof(IMember.ReadBarrierAsync), real => new ValueTask(DeleteAndCatchUpAsync(real))));
        await server.Client.CallAsync<LeaseGrantResponse>(Lease + "LeaseGrant", new LeaseGrantRequest { ID = 7, TTL = 600 }, server.Root);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", lease: 7), server.Root);
        _missed = (RequestKind.AuthUserRevokeRole, new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" });

        var response = await server.Client.CallAsync<LeaseTimeToLiveResponse>(
            Lease + "LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = 7, Keys = true }, server.Ann);

        Assert.Null(_missed);
        Assert.Empty(response.Keys);

        async Task DeleteAndCatchUpAsync(IMember real)
        {
            if (_missed is { } revocation)
            {
                _missed = (RequestKind.DeleteRange, new DeleteRangeRequest { Key = Bytes("app/a") });
                await CatchUpAsync(real);
                _missed = revocation;
            }
            await CatchUpAsync(real);
        }
    }

    private Task<SecuredServer> StartSecuredAsync(bool knowsLeader = true) => SecuredServer.StartAsync(through: member =>
        InterceptedMember.Wrap(
            InterceptedMember.Wrap(member, $"get_{nameof(IMember.HasLeader)}", _ => knowsLeader || _missed is null),
            nameof(IMember.ReadBarrierAsync),
            real => new ValueTask(CatchUpAsync(real))));

    private async Task CatchUpAsync(IMember real)
    {
        if (_missed is not var (kind, request))
            return;
        _missed = null;
        await real.ProposeAsync(kind, request.ToByteArray(), new Identity("root", long.MaxValue), default);
    }

    /// <summary>Starts a member that applies the request only when a call waits at the read barrier.</summary>
    private static Task<ApiServer> StartBehindAsync(RequestKind kind, IMessage request) => ApiServer.StartAsync(through: member =>
        InterceptedMember.Wrap(
            InterceptedMember.Wrap(member, $"get_{nameof(IMember.CommittedIndex)}", static real => real.AppliedIndex + 1),
            nameof(IMember.ReadBarrierAsync),
            real => new ValueTask(real.ProposeAsync(kind, request.ToByteArray(), Identity.None, default).AsTask())));
}
