using Etcd.Protocol.Errors;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Server.Tests.Proposals;

public sealed class ProposerTests
{
    private static readonly MemberOptions s_options = new()
    {
        Name = "m",
        DataDirectory = "d",
        PeerUrls = [],
        ClientUrls = [],
        InitialCluster = "",
        MaxRequestBytes = 100,
    };

    // Leases and compaction propose from timers, where a thrown refusal would end the process.
    [Fact]
    public async Task Propose_Refused_FailsTheTaskAndDoesNotThrow()
    {
        var proposer = new Proposer(
            new LoopInbox(static () => { }, static () => long.MaxValue),
            new ProposalTable(static _ => EtcdError.Timeout, new Unobserved(), TimeProvider.System),
            new RequestIdGenerator(1, DateTimeOffset.UnixEpoch),
            new RaftView(TimeProvider.System),
            new AppliedPosition(),
            static _ => Dissent.None,
            s_options,
            TimeProvider.System);
        ValueTask<ApplyResult> answer = proposer.ProposeAsync(RequestKind.Put, new byte[101], Identity.None, CancellationToken.None);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(answer.AsTask);
        Assert.Same(EtcdError.RequestTooLarge, refusal.Error);
    }
}
