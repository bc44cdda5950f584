using Etcd.Protocol.Errors;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Tests.Crashes;

namespace Etcd.Server.Tests.Loop;

public sealed class ParkedProposalsTests
{
    private readonly ProposalTable _clients = new(static _ => EtcdError.Timeout, new Unobserved(), TimeProvider.System);
    private readonly ParkedProposals _parked;

    public ParkedProposalsTests() => _parked = new ParkedProposals(_clients);

    [Fact]
    public void TakeBefore_ParkedAndNewer_KeepsTheOrder()
    {
        _parked.Add([Waiting(1), Waiting(2)]);
        _parked.Add([Waiting(3)]);
        Assert.Equal([1UL, 2UL, 3UL, 4UL], _parked.TakeBefore([Waiting(4)]).Select(static p => p.RequestId));
        Assert.Equal(0, _parked.Count);
    }

    [Fact]
    public void Prune_AnsweredAndWaiting_ForgetsOnlyTheAnswered()
    {
        _parked.Add([Waiting(1), Waiting(2)]);
        _clients.Refuse(1, EtcdError.Timeout);
        _parked.Prune();
        Assert.Equal([2UL], _parked.TakeBefore([]).Select(static p => p.RequestId));
    }

    private Proposal Waiting(ulong id)
    {
        _ = _clients.Wait(id, kind: null, 0, CancellationToken.None).AsTask();
        return new Proposal(id, new byte[] { 1 });
    }
}
