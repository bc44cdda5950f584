using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Capabilities;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Store.Membership;

namespace Etcd.Server.Membership;

/// <summary>Membership changes as clients ask for them: checked here so that the cluster keeps its quorum, then decided by the log
/// (docs/formats/peer.md#reconfiguration-checks, docs/formats/api.md#cluster).</summary>
internal sealed class MembershipCalls(
    ulong memberId, Cluster cluster, RaftView view, LoopInbox inbox, Proposer proposer, ReadBarrier barrier, Connections connections,
    IPeerCalls calls, LeadershipCalls leadership, Retirement retirement, MemberOptions options, IMemberObserver observer,
    ClusterCapabilities capabilities, TimeProvider clock)
{
    /// <summary>How long a member must have answered to count in these checks.</summary>
    private static readonly TimeSpan s_healthy = TimeSpan.FromSeconds(5);

    /// <summary>How many learners every member accepts.</summary>
    private int LearnerLimit => capabilities.MayHaveGoBefore(ClusterVersion.V36)
        ? Math.Min(options.MaxLearners, Cluster.LearnerLimitBeforeV36)
        : options.MaxLearners;

    /// <exception cref="EtcdException">Refused here or by the log, or not decided in time.</exception>
    public async ValueTask<IReadOnlyList<StoredMember>> ChangeAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        if (request.Action == MembershipAction.Remove)
            return await RemoveAsync(request, cancellationToken);
        // These depend on who is a learner, and this member may not have applied the last change yet.
        if (request.Action == MembershipAction.Update || IsOneLearnerTooMany(request, LearnerLimit))
            await barrier.WaitAsync(cancellationToken);
        if (request.Action == MembershipAction.Promote)
            await PromoteAsync(request, cancellationToken);
        else
            await ProposeAsync(Check(request), onlyInTerm: null, cancellationToken);
        return cluster.Current.Members;
    }

    /// <inheritdoc cref="IMember.FindRejectionWithoutQuorum"/>
    public EtcdError? FindRejectionWithoutQuorum(MembershipRequest request)
    {
        if (request.Action is MembershipAction.Update or MembershipAction.Promote || connections.HasQuorum(TimeSpan.Zero))
            return null;
        try
        {
            Check(request);
            return null;
        }
        catch (EtcdException rejection)
        {
            return rejection.Error;
        }
    }

    /// <summary>A change that the leader decides on by what it sees in its term.</summary>
    /// <exception cref="EtcdException">Rejected; with <see cref="EtcdError.NotLeader"/> if the term is over.</exception>
    public async ValueTask ChangeAsLeaderAsync(MembershipRequest request, LeaderTerm term, OwnChange? own = null)
    {
        if (request.Action == MembershipAction.Promote && await CheckPromotionAsync(request.MemberId, term.Cancellation) is { } refusal)
            throw new EtcdException(refusal);
        await ProposeAsync(Check(request), term.Number, term.Cancellation, own);
    }

    /// <summary>Promotes a learner if this member leads.</summary>
    /// <returns>Why not; null if it is done.</returns>
    public async ValueTask<EtcdError?> PromoteHereAsync(ulong learnerId, CancellationToken cancellationToken)
    {
        var term = new LeaderTerm(view.Term, cancellationToken);
        if (!view.IsLeader)
            return EtcdError.NotLeader;
        try
        {
            await ChangeAsLeaderAsync(new MembershipRequest(MembershipAction.Promote, learnerId, []), term);
            return null;
        }
        catch (EtcdException exception)
        {
            return exception.Error;
        }
    }

    private async ValueTask<IReadOnlyList<StoredMember>> RemoveAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        Check(request); // A removal that is rejected must not move the leadership.
        await leadership.RelieveAsync(request.MemberId);
        try
        {
            await ProposeAsync(Check(request), onlyInTerm: null, cancellationToken);
        }
        catch (EtcdException stop) when (stop.Error == EtcdError.Stopped && request.MemberId == memberId && retirement.HasBegun)
        {
            // A follower may learn of its removal from the others' rejections, and never get the entry.
        }
        return [.. cluster.Current.Members.Where(member => member.Id != request.MemberId)];
    }

    private async ValueTask<EtcdError?> CheckPromotionAsync(ulong learnerId, CancellationToken cancellationToken)
    {
        if (cluster.Current.Find(learnerId) is null)
            await barrier.WaitAsync(cancellationToken); // A follower may have applied the addition first.
        if (cluster.Current.Find(learnerId) is not { } learner)
            return EtcdError.MemberNotFound;
        if (!learner.IsLearner)
            return EtcdError.MemberNotLearner;
        RaftStatus status = await AskStatusAsync(cancellationToken);
        MemberProgress leader = status.Progress.FirstOrDefault(progress => progress.Id == memberId);
        MemberProgress other = status.Progress.FirstOrDefault(progress => progress.Id == learnerId);
        if (leader.Id == 0 || other.Id == 0)
            return EtcdError.LearnerNotReady;
        return ReconfigurationRules.CheckLearnerReady(other.MatchIndex, leader.MatchIndex);
    }

    /// <returns>The change, to be made with the id of the request.</returns>
    private Func<ulong, ConfChange> Check(MembershipRequest request)
    {
        IReadOnlyList<string> urls = [];
        bool hasUrls = request.Action is MembershipAction.Add or MembershipAction.AddLearner or MembershipAction.Update;
        if (hasUrls && !TryNormalize(request.PeerUrls, out urls))
            throw new EtcdException(EtcdError.MemberBadUrls);
        if ((options.StrictReconfigCheck || RemovesLastVoter(request)) && CheckQuorum(request) is { } refusal)
            throw new EtcdException(refusal);
        (ClusterView current, int limit) = (cluster.Current, LearnerLimit);
        if (IsOneLearnerTooMany(request, limit))
            throw new EtcdException(current.HasPeerUrl(urls) ? EtcdError.PeerUrlExists : EtcdError.TooManyLearners);
        // Compat: Go's members take the role from an update too, and would list a learner as a voter.
        bool isLearner = request.Action == MembershipAction.AddLearner
            || (request.Action == MembershipAction.Update && current.Find(request.MemberId) is { IsLearner: true });
        ulong changedId = request is { Action: MembershipAction.Add or MembershipAction.AddLearner, MemberId: 0 }
            ? ClusterIdentity.AddedMemberId(urls, clock.GetUtcNow())
            : request.MemberId;
        var member = new StoredMember(changedId) { PeerUrls = urls, IsLearner = isLearner };
        return request.Action switch
        {
            MembershipAction.Add => id => new ConfChange(id, ConfChangeType.AddNode, changedId, MemberJson.Encode(member)),
            MembershipAction.AddLearner => id => new ConfChange(
                id, ConfChangeType.AddLearnerNode, changedId, MemberJson.EncodeLearner(member, limit)),
            MembershipAction.Remove => id => new ConfChange(id, ConfChangeType.RemoveNode, changedId, default),
            MembershipAction.Update => id => new ConfChange(id, ConfChangeType.UpdateNode, changedId, MemberJson.Encode(member)),
            MembershipAction.Promote => id => new ConfChange(
                id, ConfChangeType.AddNode, changedId, MemberJson.Encode(new StoredMember(changedId), isPromote: true)),
            _ => throw new ArgumentOutOfRangeException(nameof(request), request.Action, "unknown action"),
        };
    }

    private bool IsOneLearnerTooMany(MembershipRequest request, int limit) =>
        request.Action == MembershipAction.AddLearner && cluster.Current.LearnerCount >= limit;

    private bool TryNormalize(IReadOnlyList<string> typed, out IReadOnlyList<string> urls)
    {
        bool isSound = PeerUrls.TryNormalize(typed.ToArray(), out IReadOnlyList<string>? normal, out _);
        urls = normal ?? [];
        return isSound && urls.All(url => GoPeerUrl.IsAccepted(url, byV34: capabilities.MayHaveGoBefore(ClusterVersion.V35)));
    }

    // No cluster is left after it, so it is refused without strict checks, too. Etcd's members would stop for good when they apply it.
    private bool RemovesLastVoter(MembershipRequest request) =>
        request.Action == MembershipAction.Remove && cluster.Current.Voters.All(voter => voter.Id == request.MemberId);

    private EtcdError? CheckQuorum(MembershipRequest request) => request.Action switch
    {
        MembershipAction.Add => ReconfigurationRules.CheckAdd(cluster.Current, isLearner: false, connections.CountVoters(s_healthy)),
        MembershipAction.AddLearner => ReconfigurationRules.CheckAdd(cluster.Current, isLearner: true, connections.CountVoters(s_healthy)),
        MembershipAction.Remove => ReconfigurationRules.CheckRemove(
            cluster.Current, request.MemberId, connections.IsConnected(request.MemberId, TimeSpan.Zero), connections.CountVoters(s_healthy)),
        MembershipAction.Promote => ReconfigurationRules.CheckPromote(cluster.Current),
        _ => null,
    };

    private async ValueTask PromoteAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await TryPromoteAsync(request, cancellationToken);
            observer.Happened(MemberEvent.LearnerPromoted, times: 1);
        }
        catch (EtcdException refusal)
        {
            observer.LearnerNotPromoted(refusal.Error.Message);
            throw;
        }
    }

    private async ValueTask TryPromoteAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
        bool wasLearner = cluster.Current.Find(request.MemberId) is { IsLearner: true };
        for (bool isRepeat = false; ; isRepeat = true)
        {
            EtcdError? refusal = view.IsLeader
                ? await PromoteHereAsync(request.MemberId, cancellationToken)
                : await AskLeaderAsync(request, cancellationToken);
            if (refusal is null)
                return;
            if (refusal == EtcdError.MemberNotLearner && wasLearner && isRepeat)
            {
                // An earlier attempt has promoted it, and its response was lost.
                await barrier.WaitAsync(cancellationToken);
                return;
            }
            if (refusal != EtcdError.NotLeader)
                throw new EtcdException(refusal);
            if (clock.GetElapsedTime(started) > options.RequestTimeout)
                throw new EtcdException(EtcdError.Timeout);
            await Task.Delay(options.HeartbeatInterval, clock, cancellationToken);
        }
    }

    private async ValueTask<EtcdError?> AskLeaderAsync(MembershipRequest request, CancellationToken cancellationToken)
    {
        foreach (string url in cluster.Current.Find(view.LeaderId)?.PeerUrls ?? [])
        {
            using var deadline = new CancellationTokenSource(options.RequestTimeout, clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            try
            {
                EtcdError? refusal = await calls.PromoteAsync(url, request.MemberId, request.Token, either.Token);
                // This member knows its client by a certificate, which the leader never sees.
                if (refusal == EtcdError.UserEmpty)
                    throw new EtcdException(EtcdError.NotLeader);
                if (refusal is null)
                    await barrier.WaitAsync(either.Token); // The answer lists the members as they are here: with the promotion.
                return refusal;
            }
            catch (PeerCallException)
            {
                // The next URL, or the next leader.
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new EtcdException(EtcdError.Timeout);
            }
        }
        return EtcdError.NotLeader;
    }

    private async ValueTask ProposeAsync(
        Func<ulong, ConfChange> change, ulong? onlyInTerm, CancellationToken cancellationToken, OwnChange? own = null)
    {
        if ((await proposer.ProposeAsync(change, onlyInTerm, cancellationToken, own)).Error is { } error)
            throw new EtcdException(error);
    }

    /// <summary>Raft's own view, asked of the thread that owns it. Only the leader knows where the others stand.</summary>
    public Task<RaftStatus> AskStatusAsync(CancellationToken cancellationToken)
    {
        // The member loop answers; its caller goes on elsewhere, if there are other threads.
        var answer = new TaskCompletionSource<RaftStatus>(options.Executor.HasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
        if (!inbox.Tell(new LoopEvent.AskStatus(answer)))
            answer.SetException(new EtcdException(EtcdError.Stopped));
        return answer.Task.WaitAsync(cancellationToken);
    }
}
