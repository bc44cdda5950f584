using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Alarms;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Applies the requests about history, leases and alarms.</summary>
internal sealed class KeySpaceRequests(MvccStore mvcc, Lessor lessor, AlarmStore alarms, Cluster cluster)
{
    public AppliedEntry Compact(in LoggedRequest logged)
    {
        CompactionRequest request = logged.Read(CompactionRequest.Parser);
        ApplyResult result = mvcc.Compact(request.Revision, out CompactionHandle? removed);
        return new AppliedEntry(logged.Id, result) { Compaction = removed, AnswerWhenCompacted = request.Physical && removed is not null };
    }

    public AppliedEntry Grant(in LoggedRequest logged)
    {
        LeaseGrantRequest request = logged.Read(LeaseGrantRequest.Parser);
        if (lessor.Grant(request.ID, request.TTL, logged.Context.Now, out long grantedSeconds, logged.Author) is { } refusal)
            return logged.Respond(ApplyResult.Refused(refusal));
        var response = new LeaseGrantResponse { ID = request.ID, TTL = grantedSeconds };
        return logged.Respond(ApplyResult.Done(mvcc.AppliedRevision, response.ToByteArray()));
    }

    public AppliedEntry Revoke(in LoggedRequest logged)
    {
        long leaseId = logged.Read(LeaseRevokeRequest.Parser).ID;
        if (lessor.KeysToDelete(leaseId) is not { } keys)
            return logged.Respond(ApplyResult.Refused(EtcdError.LeaseNotFound));
        mvcc.DeleteKeys(keys);
        lessor.Remove(leaseId);
        return logged.Respond(ApplyResult.Done(mvcc.AppliedRevision));
    }

    public AppliedEntry Checkpoint(in LoggedRequest logged)
    {
        bool persist = cluster.Current.Version >= ClusterVersion.V36;
        foreach (Protocol.Rpc.LeaseCheckpoint checkpoint in logged.Read(LeaseCheckpointRequest.Parser).Checkpoints)
            lessor.Checkpoint(new Lease.LeaseCheckpoint(checkpoint.ID, checkpoint.RemainingTTL), persist, logged.Context.Now);
        return logged.Respond(ApplyResult.Done(mvcc.AppliedRevision));
    }

    public AppliedEntry Alarm(in LoggedRequest logged)
    {
        AlarmRequest request = logged.Read(AlarmRequest.Parser);
        var response = new AlarmResponse();
        bool isChange = false;
        switch (request.Action)
        {
            case AlarmRequest.Types.AlarmAction.Get:
                response.Alarms.AddRange(alarms.Get(request.Alarm));
                break;
            case AlarmRequest.Types.AlarmAction.Activate when request.Alarm != AlarmType.None:
                response.Alarms.Add(alarms.Activate(request.MemberID, request.Alarm));
                isChange = true;
                break;
            case AlarmRequest.Types.AlarmAction.Deactivate when alarms.Deactivate(request.MemberID, request.Alarm) is { } ended:
                response.Alarms.Add(ended);
                isChange = true;
                break;
        }
        return new AppliedEntry(logged.Id, ApplyResult.Done(mvcc.AppliedRevision, response.ToByteArray()))
        {
            Effects = isChange ? ApplyEffects.AlarmsChanged : ApplyEffects.None,
        };
    }
}
