using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>Users, roles or the switch change between the check of a read and its data.</summary>
public sealed class OvertakenReadTests
{
    private const string StreamPath = "/etcdserverpb.KV/RangeStream";

    private Func<(RequestKind Kind, IMessage Request)>? _change;
    private int _roles;

    public static TheoryData<string> Paths => [RangePath, TxnPath, StreamPath];

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Read_WhileRolesAreAddedWithoutAuthentication_Succeeds(string path)
    {
        await using ApiServer server = await ApiServer.StartAsync(through: Changing);
        _change = AddRole;

        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(path, Read(path)));
        Assert.NotEqual(0, _roles);
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Read_WithATokenThatKeepsItsRight_Succeeds(string path)
    {
        await using SecuredServer server = await SecuredServer.StartAsync(through: Changing);
        _change = AddRole;

        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(path, Read(path), server.Ann));
        Assert.NotEqual(0, _roles);
    }

    /// <summary>Switching authentication on does not raise the revision of users and roles.</summary>
    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Read_WhileAuthenticationIsSwitchedOn_NeedsAUser(string path)
    {
        await using SecuredServer server = await SecuredServer.StartAsync(through: Changing);
        await server.ManageAsync("AuthDisable", new AuthDisableRequest());
        _change = static () => (RequestKind.AuthEnable, new AuthEnableRequest());

        Assert.Equal(EtcdError.UserEmpty, await server.Client.StatusAsync(path, Read(path)));
    }

    private static IMessage Read(string path) =>
        path == TxnPath ? new TxnRequest { Success = { new RequestOp { RequestRange = Get("app/a") } } } : Get("app/a");

    private (RequestKind, IMessage) AddRole() => (RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = $"role{++_roles}" });

    /// <summary>The cost of a read also looks at the keys, but that comes before its last check.</summary>
    private IMember Changing(IMember member) => InterceptedMember.Wrap(member, $"get_{nameof(IMember.Kv)}", real =>
    {
        if (_change is not null && !Environment.StackTrace.Contains(nameof(Admission.KeyCosts), StringComparison.Ordinal))
        {
            (RequestKind kind, IMessage request) = _change();
            Task.Run(async () => await real.ProposeAsync(kind, request.ToByteArray(), Identity.Server, default)).Wait(TestKit.Wait.Limit);
        }
        return real.Kv;
    });
}
