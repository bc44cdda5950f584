using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Server;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>What one machine has told others must hold in its later lives: its vote, and the revision that it showed to readers.</summary>
internal sealed class PromiseChecker(string name, Findings findings)
{
    private (ulong Term, ulong Candidate) _vote;
    private long _highestSaved;

    public long HighestShown { get; private set; }

    public void Sent(Message message)
    {
        if (message is { Type: MessageType.VoteResp, Reject: false })
            _vote = (message.Term, message.To);
        else if (message.Type == MessageType.Vote)
            _vote = (message.Term, message.From);
    }

    /// <summary>A serializable read would see this revision now.</summary>
    /// <param name="isReady">Until it has caught up, a member need not have what it has served ahead of its disk.</param>
    public void Shown(long revision, bool isReady = true, bool mayBeUnsaved = false)
    {
        if (revision < HighestShown && revision >= _highestSaved && !isReady)
            return;
        if (!mayBeUnsaved)
            _highestSaved = revision;
        if (revision < HighestShown)
            findings.Add("local read went back", $"{name} shows revision {revision}, and has shown {HighestShown}");
        HighestShown = revision;
    }

    public async Task StartedAsync(Member member)
    {
        (ulong term, ulong candidate) = _vote;
        try
        {
            HardState state = (await member.RaftStatusAsync(CancellationToken.None)).Basic.HardState;
            if (state.Term < term || (term > 0 && state.Term == term && state.Vote != candidate))
                findings.Add("vote forgotten", $"{name} voted for {candidate:x} in term {term}, and starts with {state}");
        }
        catch (EtcdException)
        {
            // It has stopped again.
        }
    }
}
