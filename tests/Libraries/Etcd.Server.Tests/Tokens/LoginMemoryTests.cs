using Etcd.Protocol.Rpc;
using Etcd.Server.Tokens;
using Etcd.Store.Auth;
using Etcd.Store.Backend;

namespace Etcd.Server.Tests.Tokens;

public sealed class LoginMemoryTests
{
    private readonly LoginMemory _memory = new();
    private readonly AuthStore _auth = new(new NoBackend(), new NoSideTokens(), Bcrypt.MinCost);

    public LoginMemoryTests()
    {
        Add("root");
        Add("ann");
        Assert.Null(_auth.GrantRole("root", "root"));
        Assert.Null(_auth.Enable());
        _memory.Remember(_auth.Current, "ann", "annpw");
    }

    [Fact]
    public void Knows_SameUserAndPassword_Only()
    {
        Assert.True(_memory.Knows(_auth.Current, "ann", "annpw"));
        Assert.False(_memory.Knows(_auth.Current, "ann", "annpw2"));
        Assert.False(_memory.Knows(_auth.Current, "ann", ""));
        Assert.False(_memory.Knows(_auth.Current, "root", "annpw"));
        Assert.False(new LoginMemory().Knows(_auth.Current, "ann", "annpw"));
    }

    [Fact]
    public void Knows_AfterAnyChange_Nothing()
    {
        Assert.Null(_auth.AddRole("r"));
        Assert.False(_memory.Knows(_auth.Current, "ann", "annpw"));
    }

    [Fact]
    public void Knows_UserDeletedAndMadeAgain_Nothing()
    {
        Assert.Null(_auth.DeleteUser("ann"));
        Assert.False(_memory.Knows(_auth.Current, "ann", "annpw"));
        Add("ann");
        Assert.False(_memory.Knows(_auth.Current, "ann", "annpw"));
    }

    [Fact]
    public void Remember_ManyUsers_ForgetsTheOldest()
    {
        for (int i = 0; i < 10; i++)
            Add($"u{i}");
        for (int i = 0; i < 10; i++)
            _memory.Remember(_auth.Current, $"u{i}", "x");
        Assert.Equal([6, 7, 8, 9], Enumerable.Range(0, 10).Where(i => _memory.Knows(_auth.Current, $"u{i}", "x")));
    }

    [Fact]
    public void Knows_PasswordThatDiffersInAByteOutsideUtf8_False()
    {
        const byte PasswordTag = 0x12;
        _memory.Remember(_auth.Current, "ann", PasswordText.Restore("\uFFFD", [PasswordTag, 1, 0xe9]));
        Assert.False(_memory.Knows(_auth.Current, "ann", PasswordText.Restore("\uFFFD", [PasswordTag, 1, 0xe8])));
    }

    private void Add(string name) => Assert.Null(_auth.AddUser(new AuthUserAddRequest { Name = name, Password = name + "pw" }, new byte[Bcrypt.SaltBytes]));

    private sealed class NoSideTokens : IAuthTokens
    {
        public Etcd.Protocol.Errors.EtcdError? Assign(string userName, string simpleToken, ulong index, ulong authRevision, out string token)
        {
            token = "";
            return null;
        }

        public void InvalidateUser(string userName)
        {
        }

        public void Enable()
        {
        }

        public void Disable()
        {
        }
    }

    private sealed class NoBackend : IBackend
    {
        public void Put(Bucket bucket, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
        {
        }

        public void Delete(Bucket bucket, ReadOnlyMemory<byte> key)
        {
        }

        public ReadOnlyMemory<byte>? Get(Bucket bucket, ReadOnlyMemory<byte> key) => null;

        public IReadOnlyList<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(Bucket bucket) => [];
    }
}
