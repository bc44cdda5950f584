using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Google.Protobuf;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class StreamJudgeTests
{
    private static readonly ByteString s_key = ByteString.CopyFromUtf8("k");

    private static readonly Access s_granted = After(
        Access.Empty with { IsOn = true },
        new AuthUserAddRequest { Name = "ann", Password = "old" },
        new AuthRoleAddRequest { Name = "app" },
        new AuthRoleGrantPermissionRequest { Name = "app", Perm = new Permission { Key = s_key } },
        new AuthUserGrantRoleRequest { User = "ann", Role = "app" });

    /// <summary>The member lagged when the watch reached it, and then applied the password of the watch's own login.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cancellation_AtANewPassword_IsRightOnlyForAnOlderLogin(bool isOlder)
    {
        Access changed = After(s_granted, new AuthUserChangePasswordRequest { Name = "ann", Password = "new" });
        var login = new Login(Proof.SimpleToken, "ann", "abcdefghijklmnop.7", [isOlder ? s_granted : changed]);
        Moment[] since = [new(KeySpace.Empty, s_granted), new(KeySpace.Empty, changed)];

        string? wrong = StreamJudge.JudgeCancellation(since, since.Length, login, new WatchCreateRequest { Key = s_key }, new());

        Assert.Equal(isOlder, wrong is null);
    }

    [Fact]
    public void Denial_OfAReadThatAChangeOfRolesOvertakes_IsWrong()
    {
        Access changed = After(Access.Empty, new AuthRoleAddRequest { Name = "app" });
        Moment[] during = [new(KeySpace.Empty, Access.Empty), new(KeySpace.Empty, changed)];

        Assert.NotNull(AccessJudge.JudgeCall(
            during, Login.Nobody, new RangeRequest { Key = s_key }, response: null, Protocol.Errors.EtcdError.AuthOldRevision));
    }

    private static Access After(Access access, params IMessage[] changes) =>
        changes.Aggregate(access, static (state, change) => state.Execute(change)!.After);
}
