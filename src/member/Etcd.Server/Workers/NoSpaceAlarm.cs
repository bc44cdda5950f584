using Etcd.Foundation.Logging;
using Etcd.Protocol.Rpc;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Store;
using Etcd.Store.Apply;

namespace Etcd.Server.Workers;

/// <summary>Proposes a NOSPACE alarm for this member when its quota is used up, and the end of the alarm when there is room again. One proposal at
/// a time, in the background. Any thread.</summary>
/// <remarks>Only the member itself knows how much space it uses, so each ends its own alarm; the leader ends those of members that have left the
/// cluster. An alarm that an operator raised through the API stays until it is disarmed.</remarks>
internal sealed class NoSpaceAlarm(ulong memberId, StoreRooms rooms, Quota quota, Proposer proposer, RaftView view, CancellationToken stopping, Logger log)
{
    private int _isProposing;
    private volatile bool _hasRaised;

    // Members with an alarm from before this start: who raised it is not known, so it is taken for the quota's.
    private volatile ulong[] _foundAtStart = [];

    /// <summary>The quota is used up.</summary>
    public void Raise()
    {
        _hasRaised = true;
        if (TryBegin())
        {
            log.Warn("database size exceeds quota; raising NOSPACE alarm", LogField.Hex("local-member-id", memberId));
            Propose(AlarmRequest.Types.AlarmAction.Activate, memberId);
        }
    }

    /// <summary>Everything that was decided before this start is applied.</summary>
    public void NoteStart() => _foundAtStart = [.. rooms.Alarms.Get(AlarmType.Nospace).Select(static alarm => alarm.MemberID)];

    /// <summary>Called regularly: ends an alarm whose reason is gone.</summary>
    public void Look()
    {
        if (!rooms.Alarms.HasNoSpace || !rooms.Backend.DisarmsNoSpace)
            return;
        if (quota.NeedsCommit)
            rooms.Backend.RequestEmptyCommit();
        foreach (AlarmMember alarm in rooms.Alarms.Get(AlarmType.Nospace))
        {
            if (!IsOver(alarm.MemberID) || !TryBegin())
                continue;
            log.Info("there is room again; ending the NOSPACE alarm", LogField.Hex("alarm-member-id", alarm.MemberID), ("current-db-size-in-use-bytes", rooms.Backend.NeededBytes));
            Propose(AlarmRequest.Types.AlarmAction.Deactivate, alarm.MemberID);
        }
    }

    private bool IsOver(ulong id)
    {
        if (id == memberId)
            return quota.HasRoomAgain && (_hasRaised || _foundAtStart.Contains(id));
        return view.LeadsUpToDate && (rooms.Cluster.Current.IsRemoved(id) || (_foundAtStart.Contains(id) && rooms.Cluster.Current.Find(id) is null));
    }

    private bool TryBegin() => Interlocked.Exchange(ref _isProposing, 1) == 0;

    private void Propose(AlarmRequest.Types.AlarmAction action, ulong id)
    {
        var request = new AlarmRequest { Action = action, MemberID = id, Alarm = AlarmType.Nospace };
        _ = proposer.CarryOutAsync(RequestKind.Alarm, request, stopping).ContinueWith(
            proposed =>
            {
                if (proposed.Exception is { } problem)
                    log.Warn("failed to change an alarm; it will be tried again", ("alarm", "NOSPACE"), ("action", action.ToString()), LogField.Error(problem.GetBaseException()));
                Volatile.Write(ref _isProposing, 0);
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }
}
