using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Runs;
using static Etcd.Protocol.Rpc.AlarmRequest.Types;

namespace Etcd.Simulation.Tests.Checkers;

/// <summary>Entry 1 raises NOSPACE for member 7.</summary>
public sealed class AlarmCheckerTests
{
    private static readonly AlarmMember s_raised = new() { MemberID = 7, Alarm = AlarmType.Nospace };

    private readonly Findings _findings = new();
    private readonly AlarmChecker _checker;

    public AlarmCheckerTests()
    {
        _checker = new AlarmChecker(_findings, hasQuotas: false);
        _checker.Add("m0", Request(AlarmAction.Activate, member: 7), [s_raised]);
    }

    [Theory]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void Disarming_ClearsOnlyTheAlarmOfItsMember(ulong member, bool isRight)
    {
        _checker.Add("m0", Request(AlarmAction.Deactivate, member), []);
        Assert.Equal(isRight, _findings.All is []);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public void NoSpace_RejectsATransaction_OnlyIfItHasAPut(bool hasPut, bool isRejected, bool isRight)
    {
        RequestOp operation = hasPut ? new() { RequestPut = new() } : new() { RequestDeleteRange = new() };
        var txn = new TxnRequest { Failure = { new RequestOp { RequestTxn = new() { Success = { operation } } } } };
        _checker.CheckEntry("m0", txn, isRejected ? EtcdError.NoSpace : null);
        Assert.Equal(isRight, _findings.All is []);
    }

    [Theory]
    [InlineData(AlarmType.None, true)]
    [InlineData(AlarmType.Nospace, true)]
    [InlineData(AlarmType.Corrupt, false)]
    public void List_HasOnlyAlarmsOfItsType(AlarmType type, bool isRight)
    {
        _checker.CheckCall("m0", 1, 1, new AlarmRequest { Alarm = type }, new AlarmResponse { Alarms = { s_raised } }, error: null);
        Assert.Equal(isRight, _findings.All is []);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void RejectedCall_IsRightOnlyIfItsMemberMayStillHaveHadTheAlarm(int applied, bool isRight)
    {
        _checker.Add("m0", Request(AlarmAction.Deactivate, member: 7), []);
        _checker.CheckCall("m1", applied, published: 2, new PutRequest(), response: null, EtcdError.NoSpace);
        _checker.Add("m0", request: null, []);
        Assert.Equal(isRight, _findings.All is []);
    }

    private static AlarmRequest Request(AlarmAction action, ulong member) =>
        new() { Action = action, MemberID = member, Alarm = AlarmType.Nospace };
}
