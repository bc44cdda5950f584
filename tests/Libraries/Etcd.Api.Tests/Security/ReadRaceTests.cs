using System.Threading.Tasks.Sources;
using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

public sealed class ReadRaceTests
{
    /// <summary>A follower's barrier opens on another thread, at any moment between two looks at it.</summary>
    [Fact]
    public async Task Range_BarrierOpensWhileTheCallIsLookedAt_StillKnowsItsCaller()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(
            through: static member => InterceptedMember.Wrap(member, nameof(IMember.ReadBarrierAsync), static _ => new ValueTask(new OpensAfterOneLook(), 0)));
        RangeResponse response = await server.Client.CallAsync<RangeResponse>(RangePath, Get("app/a"), server.Ann);
        Assert.Equal(0, response.Count);
    }

    [Fact]
    public async Task Right_AuthenticationIsSwitchedOffDuringTheCheck_StillKnowsItsCaller()
    {
        await using SecuredServer on = await SecuredServer.StartAsync();
        await using ApiServer off = await ApiServer.StartAsync();
        for (int looks = 1; looks <= 3; looks++)
        {
            int left = looks;
            IMember member = InterceptedMember.Wrap(on.Server.Member, "get_Auth", real => left-- > 0 ? real.Auth : off.Member.Auth);
            var rights = new Rights(member, new Callers(member), new ApiOptions(), TimeProvider.System);

            Assert.Null(await rights.Root(new GateCall(PutPath, MethodKind.Unary, null, on.Root)));
        }
    }

    private sealed class OpensAfterOneLook : IValueTaskSource
    {
        private bool _isOpen;

        public ValueTaskSourceStatus GetStatus(short token)
        {
            ValueTaskSourceStatus status = _isOpen ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Pending;
            _isOpen = true;
            return status;
        }

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            ThreadPool.UnsafeQueueUserWorkItem(static work => work.continuation(work.state), (continuation, state), preferLocal: false);

        public void GetResult(short token)
        {
        }
    }
}
