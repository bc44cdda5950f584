using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Sharing;
using Etcd.Store.Tests.Apply;
using Google.Protobuf;

namespace Etcd.Store.Tests.Auth;

/// <summary>A change of users or roles costs no more beside many others. The tests count bytes, so none depends on time.</summary>
public sealed class AuthCostTests : IDisposable
{
    private const int Few = 50, Many = 1000;

    private readonly Rooms _rooms = new();
    private int _added;

    public AuthCostTests() => _rooms.EnableAuth();

    public void Dispose() => _rooms.Dispose();

    [Fact]
    public void GrantAndRevocation_DoNotCopyTheRole() => AssertFlat(grow: () => Grant("bobs", $"p{_added++}"), measured: () =>
    {
        Grant("bobs", "p");
        Apply(new() { AuthRoleRevokePermission = new() { Role = "bobs", Key = ByteString.CopyFromUtf8("p") } });
    });

    [Fact]
    public void GrantsBetweenTwoCommits_CountAsOneRecord()
    {
        for (int i = 0; i < Few; i++)
            Grant("bobs", $"p{i}");

        Assert.InRange(_rooms.Backend.PendingBytes, 1, Few * 20);
    }

    [Fact]
    public void CheckAfterAChangeOfAnotherRole_DoesNotMergeTheRangesAgain() => AssertFlat(grow: () => Grant("bobs", $"p{_added++}"), measured: () =>
    {
        Apply(new() { AuthRoleAdd = new() { Name = $"r{_added++}" } });
        Assert.Null(_rooms.Auth.Current.CheckWrite(_rooms.As("bob"), "p1"u8, default));
        Assert.Equal(EtcdError.PermissionDenied, _rooms.Auth.Current.CheckWrite(_rooms.As("bob"), "q"u8, default));
    });

    [Fact]
    public void WriteAfterANewUser_DoesNotReadAllUsers()
    {
        var holdings = new UserHoldings(_rooms.Mvcc, _rooms.Auth);
        Assert.False(holdings.HasNeighbours("bob"));

        AssertFlat(grow: AddUser, measured: () =>
        {
            AddUser();
            Assert.True(holdings.HasNeighbours("bob"));
        });
    }

    private static void AssertFlat(Action grow, Action measured)
    {
        long beside = CostAfter(Few);
        Assert.InRange(CostAfter(Many), 0, 2 * beside);

        long CostAfter(int steps)
        {
            for (int i = 0; i < steps; i++)
                grow();
            measured();
            long before = GC.GetAllocatedBytesForCurrentThread();
            measured();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private void AddUser()
    {
        string name = $"u{_added++}";
        Apply(new() { AuthUserAdd = new() { Name = name } });
        Apply(new() { AuthUserGrantRole = new() { User = name, Role = "bobs" } });
    }

    private void Grant(string role, string key) => Apply(new()
    {
        AuthRoleGrantPermission = new() { Name = role, Perm = new() { Key = ByteString.CopyFromUtf8(key), PermType = Permission.Types.Type.Write } },
    });

    private void Apply(InternalRaftRequest request) => Assert.Null(_rooms.Apply(request, _rooms.As("root")).Result.Error);
}
