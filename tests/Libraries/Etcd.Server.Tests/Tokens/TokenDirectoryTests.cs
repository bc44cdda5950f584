using Etcd.Protocol.Errors;
using Etcd.Server.Tokens;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Tokens;

/// <summary>Look-ups at a follower that has applied entry 7. The login is entry 8, which Go's etcd spells with a 7.</summary>
public sealed class TokenDirectoryTests
{
    private const string Prefix = "abcdefghijklmnop";

    private readonly SimpleTokens _tokens = new(new FakeTimeProvider(), TimeSpan.FromMinutes(5));

    [Fact]
    public async Task Token_InGosSpelling_WaitsForItsLogin() =>
        Assert.Equal("alice", await FindUserAsync($"{Prefix}.7", () => _tokens.Assign("alice", Prefix, 8, 1, out _)));

    [Fact]
    public async Task UnknownToken_WithoutAQuorum_IsInvalid() =>
        Assert.Null(await FindUserAsync($"{Prefix}.7", static () => throw new EtcdException(EtcdError.NoLeader)));

    [Fact]
    public async Task UnknownToken_OfAnOlderEntry_NeedsNoQuorum() =>
        Assert.Null(await FindUserAsync($"{Prefix}.6", static () => Assert.Fail("the look-up has asked the leader")));

    [Fact]
    public async Task Token_FromBeforeARestore_IsInvalidOnceTheMemberHasCaughtUp()
    {
        var logins = new AppliedLogins(static () => 1, AppliedIndex: static () => 7, static _ => default, Patience: TimeSpan.FromDays(1));
        ITokenDirectory directory = new SimpleTokens(TimeProvider.System, TimeSpan.Zero).CreateDirectory(logins);

        Assert.Null(await directory.FindAsync($"{Prefix}.900", TestContext.Current.CancellationToken).AsTask().WaitAsync(Wait.Limit));
    }

    [Fact]
    public async Task Token_ThatEndsDuringItsLookUp_DoesNotGetTheNewRevision()
    {
        ulong ChangePassword()
        {
            _tokens.InvalidateUser("alice");
            return 2;
        }

        _tokens.Enable();
        _tokens.Assign("alice", Prefix, 5, 1, out string token);
        var logins = new AppliedLogins(ChangePassword, AppliedIndex: static () => 7, static _ => default, TimeSpan.Zero);

        Assert.Null(await _tokens.CreateDirectory(logins).FindAsync(token, TestContext.Current.CancellationToken));
    }

    private async Task<string?> FindUserAsync(string token, Action catchUp)
    {
        ValueTask ReadBarrier(CancellationToken _)
        {
            catchUp();
            return default;
        }

        _tokens.Enable();
        var logins = new AppliedLogins(static () => 1, AppliedIndex: static () => 7, ReadBarrier, TimeSpan.FromSeconds(5));
        return (await _tokens.CreateDirectory(logins).FindAsync(token, TestContext.Current.CancellationToken))?.UserName;
    }
}
