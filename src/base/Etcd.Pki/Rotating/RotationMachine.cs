using Etcd.Pki.Cluster;

namespace Etcd.Pki.Rotating;

/// <summary>What a driver has found out, and what the operator has asked for.</summary>
internal sealed record RotationFacts(RotationStep Step)
{
    /// <summary>Every member is at that step.</summary>
    public bool IsSettled { get; init; } = true;

    /// <summary>The step or the CAs that the operator has asked for are reached.</summary>
    public bool IsAtGoal { get; init; }

    /// <summary>Clients that the operator has not given up still need the old CA to accept them.</summary>
    public bool HasOldCallers { get; init; }

    /// <summary>Programs that know only an earlier CA accept the server certificates.</summary>
    public bool HasBridge { get; init; }

    /// <summary>That can be arranged for the CA that is being replaced.</summary>
    public bool CanBridge { get; init; }

    /// <summary>The operator has asked to end that.</summary>
    public bool EndsOldTrust { get; init; }
}

internal enum RotationMove
{
    Done,
    WaitForMembers,
    WaitForCallers,

    /// <summary>The next step would cut off programs that read their CA file once, and only the operator may decide that.</summary>
    WaitForOperator,
    RemoveBridge,
    TrustNewCas,
    MoveCallers,
    MoveServersWithBridge,
    MoveServers,
    DropOldCas,
}

/// <summary>The rules of a rotation, for <c>pki up</c> and for managed clusters (docs/adr/0055-members-manage-certificates.md).</summary>
/// <remarks>Pure. A driver finds the facts, makes the move, and asks again.<code>
///           trusted     signs for callers   signs for servers
/// None      old         old                 old
/// Trust     old + new   old                 old
/// Callers   old + new   new                 old
/// Servers   old + new   new                 new, with a bridge from the old CA that outlasts the rotation
/// </code></remarks>
internal static class RotationMachine
{
    public static bool NewCaSigns(RotationStep step, EtcdRole role) =>
        step >= (role == EtcdRole.Server ? RotationStep.Servers : RotationStep.Callers);

    public static RotationMove Decide(RotationFacts facts) => facts switch
    {
        { IsSettled: false } => RotationMove.WaitForMembers,
        { EndsOldTrust: true, HasBridge: true } => RotationMove.RemoveBridge,
        { IsAtGoal: true } => RotationMove.Done,
        { Step: RotationStep.None } => RotationMove.TrustNewCas,
        { Step: RotationStep.Trust } => RotationMove.MoveCallers,
        { Step: RotationStep.Servers } => RotationMove.DropOldCas,
        { HasOldCallers: true } => RotationMove.WaitForCallers,
        { EndsOldTrust: true } => RotationMove.MoveServers,
        { CanBridge: true } => RotationMove.MoveServersWithBridge,
        _ => RotationMove.WaitForOperator,
    };
}
