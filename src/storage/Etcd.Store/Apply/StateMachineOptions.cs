using Etcd.Store.Sharing;

namespace Etcd.Store.Apply;

/// <summary>Options of a <see cref="StateMachine"/>.</summary>
public sealed record StateMachineOptions
{
    public required ulong LocalMemberId { get; init; }

    /// <summary>Null: no quota.</summary>
    public IQuota? Quota { get; init; }

    /// <summary>Is told who has written what; null outside a member.</summary>
    public UserHoldings? Holdings { get; init; }

    /// <summary>Whether later entries show that the cluster has accepted the addition of a member at an index. Only a restore knows
    /// later entries.</summary>
    public Func<ulong, bool>? IsConfirmedAddition { get; init; }
}
