using Etcd.Api.Health;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api;

/// <summary>What helps after a refusal, with the limits and revisions that only the server knows. etcd's own texts cannot say it, because clients
/// compare them letter by letter.</summary>
/// <remarks>A fix names no key, user or address: the caller may not have logged in.</remarks>
internal sealed class RefusalFixes(IMember member, ApiOptions options)
{
    private readonly Dictionary<GrpcStatus, Func<string>> _fixes = new()
    {
        [EtcdError.RequestTooLarge] = () => $"send less, or raise the server's --max-request-bytes, which is {options.MaxRequestBytes}",
        [EtcdError.TooManyOps] = () => $"split the transaction, or raise the server's --max-txn-ops, which is {options.MaxTxnOps}",
        [EtcdError.DeletionTooLarge] = static () => "`etcdctl del --in-parts` does that",
        [EtcdError.Compacted] = () => $"history is compacted up to revision {member.Kv.CompactedRevision}; name a later one",
        [EtcdError.FutureRevision] = () => $"name a revision up to {member.Kv.CurrentRevision}",
        [EtcdError.NotReady] = () => ReadinessText.Of(member),
        [EtcdError.Unhealthy] = static () => "a member is down or has just connected; try again in 5 seconds, and see `etcdctl doctor`",
        [EtcdError.NotEnoughStartedMembers] = static () => "the change would leave no quorum; start more voting members first",
        [EtcdError.LearnerNotReady] = static () => "start the learner, and try again when it has caught up",
        [EtcdError.TooManyLearners] = static () =>
            "promote or remove a learner, or raise --max-learners on every member; beside Go's etcd 3.4 or 3.5 the limit is 1",
        [EtcdError.NotSupportedForLearner] = static () => "call a voting member; a learner serves only its status, snapshots and serializable reads",
        [EtcdError.NotLeader] = static () => "call the leader; `etcdctl endpoint status --cluster -w table` names it",
        [EtcdError.LeaderTransferTimeout] = static () => "that member is down, slow or far behind; choose another, or see `etcdctl doctor`",
        [EtcdError.DatabaseDamaged] = static () => "call another member, or try again; this member's log says how its repair stands",
        [EtcdError.RecordDamaged] = static () => "the member's log names the damaged keys: put or delete them, then compact",
        [EtcdError.Fenced] =
            static () => "use the restored cluster; if the fence is a mistake, stop that one and run `etcdctl archive unfence`",
        [EtcdError.Corrupt] = static () => "members differ in their data; `etcdctl doctor` says what to do",
    };

    public string? For(GrpcStatus refusal) => _fixes.GetValueOrDefault(refusal)?.Invoke();
}
