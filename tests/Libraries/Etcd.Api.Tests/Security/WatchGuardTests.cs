using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Api.Watching;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Watch;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>The test is the writer of a call, so it decides how long responses wait in the queue.</summary>
public sealed class WatchGuardTests : IAsyncLifetime
{
    private SecuredServer _server = null!;
    private WatchStream _stream = null!;

    private IMember Member => _server.Server.Member;

    public async ValueTask InitializeAsync()
    {
        _server = await SecuredServer.StartAsync();
        _stream = Member.Kv.Watches.OpenStream(static () => { });
    }

    public ValueTask DisposeAsync()
    {
        _stream.Dispose();
        return _server.DisposeAsync();
    }

    [Fact]
    public async Task Watch_RevokedBeforeItsFirstResponse_IsCreatedAndThenCanceled()
    {
        WatchGuard guard = await WatchAsync(Member);

        await RevokeAndPutAsync();

        Assert.Equal(["created", "canceled"], await SendAsync(guard));
    }

    [Fact]
    public async Task Watch_CanceledByItsClientAfterARevocation_ShowsNoLaterWrite()
    {
        WatchGuard guard = await WatchAsync(Member);
        await RevokeAndPutAsync();

        guard.Cancel(0);

        Assert.Equal(["created", "canceled"], await SendAsync(guard));
    }

    [Fact]
    public async Task Watch_CanceledByItsClient_StillGetsItsQueuedEvents()
    {
        WatchGuard guard = await WatchAsync(Member);
        await _server.ManageAsync("RoleAdd", new AuthRoleAddRequest { Name = "other" });
        await PutAsync();

        guard.Cancel(0);

        Assert.Equal(["created", "event", "canceled"], await SendAsync(guard));
    }

    /// <summary>A client that gets the right back would resume after that revision.</summary>
    [Fact]
    public async Task Progress_AfterAWithheldEvent_IsNotReported()
    {
        WatchGuard guard = await WatchAsync(Member);
        await RevokeAndPutAsync();

        _stream.RequestProgress();

        Assert.Equal(["created", "canceled"], await SendAsync(guard));
    }

    /// <summary>The member waits for the login of a simple token while it looks that up. A signed token only has a later revision.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_WithTheTokenOfAPasswordThatIsNotAppliedYet_OutlivesThatChange(bool isSigned)
    {
        Task? change = null;
        Task CatchUpAsync() =>
            change ??= _server.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = "new" });
        var tokens = new OneToken(Member.Auth.Current.Revision + 1, isSigned ? static () => Task.CompletedTask : CatchUpAsync);
        WatchGuard guard = await WatchAsync(Lagging(tokens, CatchUpAsync));

        await CatchUpAsync();
        await PutAsync();

        Assert.Equal(["created", "event"], await SendAsync(guard));
    }

    [Fact]
    public async Task Watch_WithATokenThatTheMemberCannotCatchUpWith_AsksForAnotherLogin()
    {
        var tokens = new OneToken(Member.Auth.Current.Revision + 1, static () => Task.CompletedTask);
        WatchGuard guard = GuardAt(Lagging(tokens, static () => Task.FromException(new EtcdException(EtcdError.NoLeader))));

        Assert.Equal(EtcdError.InvalidAuthToken, (await guard.CheckAsync(Bytes("app/b").Memory, default)).Refusal);
    }

    private IMember Lagging(OneToken tokens, Func<Task> catchUpAsync) => InterceptedMember.Wrap(
        InterceptedMember.Wrap(Member, $"get_{nameof(IMember.Tokens)}", _ => tokens),
        nameof(IMember.ReadBarrierAsync),
        _ => new ValueTask(catchUpAsync()));

    private WatchGuard GuardAt(IMember member) =>
        new(member, new Callers(member), new GateCall(WatchPath, MethodKind.BidiStreaming, request: null, _server.Ann), _stream);

    private async Task<WatchGuard> WatchAsync(IMember member)
    {
        WatchGuard guard = GuardAt(member);
        WatchPermit permit = await guard.CheckAsync(Bytes("app/b").Memory, default);
        Assert.Null(permit.Refusal);
        guard.Create(new WatchCreate(Bytes("app/b").Memory, default, StartRevision: 0, WatchId: 0, WatchFlags.None), permit);
        return guard;
    }

    private async Task RevokeAndPutAsync()
    {
        await _server.ManageAsync("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" });
        await PutAsync();
    }

    private async Task PutAsync()
    {
        await _server.Client.CallAsync<PutResponse>(PutPath, Put("app/b"), _server.Root);
        // The next entry is applied after the watchers have got this one.
        await _server.Client.CallAsync<PutResponse>(PutPath, Put("other"), _server.Root);
    }

    private async Task<List<string>> SendAsync(WatchGuard guard)
    {
        List<string> sent = [];
        while (_stream.TryRead(out WatchPiece piece))
        {
            if (!guard.IsCurrent)
                await guard.RecheckAsync();
            if (guard.Lets(piece))
                sent.Add(piece.Created ? "created" : piece.Canceled ? "canceled" : piece.EventCount > 0 ? "event" : "progress");
        }
        return sent;
    }

    private sealed class OneToken(ulong revision, Func<Task> waitAsync) : ITokenDirectory
    {
        public async ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken)
        {
            await waitAsync();
            return new Identity("ann", revision);
        }
    }
}
