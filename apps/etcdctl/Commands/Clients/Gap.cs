using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Commands.Clients;

/// <summary>Why a member has not reported its keys.</summary>
internal enum GapCause
{
    /// <summary>A call has failed, for example because the member is down or has no quorum.</summary>
    Silent,

    /// <summary>Another member responds at its client URL.</summary>
    Elsewhere,

    /// <summary>It does not check certificates against the cluster's clients.</summary>
    Unmanaged,

    /// <summary>It runs an earlier release, and has not shown that it has applied the changes made before the survey.</summary>
    EarlierAndBehind,

    /// <summary>It runs an earlier release, and has applied those changes. So it rejects a removed client.</summary>
    EarlierAndCurrent,
}

/// <summary>A member that is missing from a <see cref="KeySurvey"/>.</summary>
/// <param name="Failure">The error of the call, if the member is silent.</param>
internal sealed record Gap(Member Member, GapCause Cause, string Failure = "")
{
    public static Gap Of(Member member, EtcdClientException failure) =>
        failure.Code is StatusCode.FailedPrecondition or StatusCode.Unimplemented
            ? new Gap(member, GapCause.Unmanaged)
            : new Gap(member, GapCause.Silent, failure.Cause);

    public override string ToString() => $"member {KeyText.Name(Member.Name)} " + Cause switch
    {
        GapCause.Silent => $"does not respond ({Failure})",
        GapCause.Elsewhere => "is not at its client URL",
        GapCause.Unmanaged => "runs without --ca-dir, or is Go's etcd",
        GapCause.EarlierAndBehind => "runs an earlier release, and may be cut off from the leader",
        _ => "runs an earlier release",
    };
}
