using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Boot;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Server.Workers;
using Etcd.Store.Membership;

namespace Etcd.Server.Joining;

/// <summary>Keeps a member that has lost its disk from acting under its old id: it has forgotten its votes and the entries that it
/// acknowledged, and a quorum that includes it can lose writes.</summary>
/// <remarks>A member without any entry of a leader cannot tell whether it is new or wiped; the other members can, because a member that has
/// run is listed with client URLs. So until such a member has applied a leader's entry, raft hears a peer only after that peer has been
/// asked for its member list. If the list shows that this member has run, it stops.
/// <para>The first member of a cluster that grew lists only itself in its flags. Wiped, it elects itself under the old ids, and learns of
/// its mistake only when a member that it has never heard of calls. That caller is asked in the same way.</para> Thread-safe.</remarks>
internal sealed class EmptyLogGuard(
    BootedMember booted, AppliedPosition applied, RaftView view, IPeerNetwork network, PeerQuestions questions, LoopInbox inbox,
    DamageMarks marks, MemberOptions options, MemberEnd end, Jobs jobs, TimeProvider clock, Logger log, CancellationToken stopping)
{
    /// <summary>Failed questions after which the operator is told.</summary>
    private const int MaxFailures = 10;

    /// <summary>A leader that has lost its quorum steps down within two election timeouts.</summary>
    private const int TimeoutsToProveAQuorum = 3;

    /// <summary>A caller chooses its id itself.</summary>
    private const int MaxPeers = 256;

    private readonly ulong _firstLastIndex = booted.Storage.LastIndex + (ulong)booted.Bootstrap.Count;
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Peer> _peers = [];

    /// <summary>The member has nothing but its first configuration. It must not publish its client URLs meanwhile.</summary>
    public bool IsActive => booted.HadNoLeader && applied.Term <= FirstStart.BootstrapTerm;

    /// <summary>Gives a message to raft: at once, when its sender has been asked, or never.</summary>
    public void Receive(Message message)
    {
        bool passes = !MustAsk(message);
        Planted.Bug("WipedMemberVotes", ref passes, wrong: true);
        if (passes || Admit(message))
            inbox.Receive(message);
    }

    private bool MustAsk(Message message) => IsActive || IsFromAFormerLife(message);

    /// <summary>A member that was restored alone has left its former peers on purpose: only a leader among them shows that they go on.</summary>
    private bool IsFromAFormerLife(Message message) =>
        booted.Rooms.Cluster.Current is { Members: [var only], Removed.Count: 0 } && only.Id == booted.MemberId
        && (booted.Start.Index == 0 || IsFromLeader(message));

    private bool Admit(Message message)
    {
        Peer? peer;
        lock (_lock)
        {
            if (!_peers.TryGetValue(message.From, out peer))
            {
                if (_peers.Count == MaxPeers)
                    _peers.Clear();
                _peers[message.From] = peer = new Peer();
            }
            peer.IsTrusted |= ComesFromAnEmptyLog(message);
            if (peer.IsTrusted || (IsFromLeader(message) && LeadsWithoutThisMember(peer, message.Term) && peer.Failures >= MaxFailures))
                return true;
            bool isBeingAsked = peer.Held is not null;
            peer.Held = message; // Raft repeats what is lost, so the newest is enough.
            if (isBeingAsked)
                return false;
        }
        BeginToAsk(message.From, peer);
        return false;
    }

    /// <summary>Behind a firewall, a new member may be unable to ask anybody. It then follows a leader that keeps its term without this
    /// member's responses: that one has a quorum of others, so it is not a deposed leader whose successor this member has
    /// forgotten.</summary>
    private bool LeadsWithoutThisMember(Peer peer, ulong term)
    {
        if (peer.Leading.Term != term)
            peer.Leading = (term, clock.GetTimestamp());
        return clock.GetElapsedTime(peer.Leading.Since) >= TimeoutsToProveAQuorum * options.ElectionTimeout;
    }

    private void BeginToAsk(ulong id, Peer peer) =>
        _ = jobs.RunAsync("check for a lost data directory", _ => AskAsync(id, peer), stopping);

    private async Task AskAsync(ulong id, Peer peer)
    {
        IReadOnlyList<string> urls = network.UrlsOf(id);
        PeerMembers? listed = await questions.MembersAsync(id, urls, options.ElectionTimeout, stopping);
        bool responded = listed?.ClusterId == booted.ClusterId;
        bool isKnown = responded && listed!.HasRun(booted.MemberId);
        Message held;
        int failures;
        lock (_lock)
        {
            if (peer.Held is null)
                return; // An attempt that failed later has taken the message.
            (held, peer.Held) = (peer.Held, null);
            peer.IsTrusted |= responded && !isKnown;
            failures = responded ? 0 : ++peer.Failures;
        }
        // Decided after the response: a member that has met a leader meanwhile has published its client URLs itself, and one that was
        // replaying its log knows its peers.
        if (IsActive ? isKnown || CountsOnLostEntries(held) : isKnown && view.LeadsUpToDate && IsFromAFormerLife(held))
            await StopAsync(HasRun(listed?.Members ?? booted.Rooms.Cluster.Current.Members));
        else if (responded && !isKnown)
            inbox.Receive(held);
        else if (failures == MaxFailures)
            WarnOfSilence(id, urls);
    }

    private async Task StopAsync(BootException cause)
    {
        try
        {
            // One that has elected itself would do so again at each start, and acknowledge writes until the next caller.
            if (cause is LostLogException && !IsActive)
            {
                await ThreadRules.MoveToPool();
                marks.HasLostEntries = true;
            }
        }
        finally
        {
            end.Fail(cause);
        }
    }

    private BootException HasRun(IReadOnlyList<StoredMember> members)
    {
        BootException lost = Replacement.DataIsLost(options, booted.MemberId, members, hasData: true);
        string fix = booted.Start.Index == 0 ? lost.Fix
            : "it was restored from a snapshot, and other members still run on their old data. To restore the cluster, stop them all, restore each, "
                + $"and only then start any. To keep their data, {Replacement.FixFor(options, booted.MemberId, members, hasData: true)}";
        // Compat: etcd panics at the first heartbeat that counts on the lost entries.
        return booted.Start.Index == 0
            ? new LostLogException(lost.Message, fix, exitCode: 2)
            : new BootException(lost.Message, fix, exitCode: 2);
    }

    private void WarnOfSilence(ulong id, IReadOnlyList<string> urls) => log.Warn(
        "this member has no data yet and cannot ask a peer whether it has run before; "
        + "it follows that peer if it leads without this member, and does not vote for it",
        LogField.Hex("remote-peer-id", id), ("remote-peer-urls", urls), ("cure", "check that this machine can connect to those URLs"));

    /// <summary>A heartbeat commits only what its receiver has acknowledged.</summary>
    private bool CountsOnLostEntries(Message message) => message.Type == MessageType.Heartbeat && message.Commit > _firstLastIndex;

    /// <summary>Such a peer knows nobody as having run. One that grants us its vote has no more entries than we have.</summary>
    private static bool ComesFromAnEmptyLog(Message message) => message
        is { Type: MessageType.Vote or MessageType.PreVote, LogTerm: <= FirstStart.BootstrapTerm }
        or { Type: MessageType.VoteResp or MessageType.PreVoteResp, Reject: false };

    private static bool IsFromLeader(Message message) => message.Type is MessageType.App or MessageType.Heartbeat or MessageType.Snap;

    private sealed class Peer
    {
        public bool IsTrusted { get; set; }

        /// <summary>Not null while the peer is being asked.</summary>
        public Message? Held { get; set; }

        public int Failures { get; set; }

        /// <summary>The term of its latest message as a leader, and when the first of that term came.</summary>
        public (ulong Term, long Since) Leading { get; set; }
    }
}
