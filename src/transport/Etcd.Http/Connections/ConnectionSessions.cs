using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;

namespace Etcd.Http;

/// <summary>What one connection and its calls hold of <see cref="MemoryUse.Sessions"/>, and the user for whom that counts. Thread-safe.
/// </summary>
/// <param name="ownBytes">What the connection itself takes. <see cref="ConnectionLimit"/> has charged it.</param>
/// <param name="close">Ends the connection; null for calls from inside the process, which count for no user.</param>
public sealed class ConnectionSessions(MemoryAccountant accountant, long ownBytes = 0, Action? close = null)
{
    /// <summary>The user's account learns of changes in steps of this size, so that a short call does not write to it.</summary>
    private const int StepBytes = 8 << 10;

    private readonly Lock _lock = new();
    private readonly long _ownBytes = ownBytes;
    private volatile SessionAccount? _account;
    private long _bytes = ownBytes, _countedBytes;

    /// <summary>Null while its user is not known, and if it counts for nobody.</summary>
    public SessionAccount? Account => _account;

    /// <summary>It has ended, or has served several users as a proxy's does. It gets no account any more.</summary>
    public bool CountsForNobody { get; private set; } = close is null;

    /// <summary>A call has named its user. Until then, the account is that of the certificate's name.</summary>
    public bool HasCaller { get; set; }

    /// <summary>Its first call will name a user. That call may take the room of a connection, even if it is a stream.</summary>
    public bool ExpectsUser { get; set; }

    /// <summary>A login or a call without credentials has failed on it.</summary>
    public bool WasDenied { get; set; }

    /// <summary>It fitted into its user's share when it was opened, or later.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>Why the last <see cref="TryCharge"/> has failed, if the user's share was the cause.</summary>
    public string? Rejection { get; private set; }

    private bool IsFirstOfUser => ExpectsUser && !HasCaller && Volatile.Read(ref _bytes) <= 2 * _ownBytes;

    /// <summary>Charges the accountant if it has room, and the user's share has too.</summary>
    /// <param name="isOptional">The caller rejects nothing if there is no room.</param>
    public bool TryCharge(SessionKind kind, long bytes, bool isOptional = false)
    {
        if (_account is { } account && account.UseOfMemory(kind) is var use && account.FindExcess(use, bytes) is not null)
        {
            Rejection = isOptional ? null : account.Reject(use, bytes)?.Rejection;
            return false;
        }
        kind = _account?.StepFor(kind, bytes) ?? (kind == SessionKind.Bulk && IsFirstOfUser ? SessionKind.Connection : kind);
        if (!(isOptional ? accountant.TryChargeOptional(kind, bytes) : accountant.TryChargeSession(kind, bytes)))
        {
            Rejection = null;
            return false;
        }
        Count(bytes);
        return true;
    }

    /// <summary>Counts memory that cannot be rejected.</summary>
    /// <param name="bytes">Negative for memory that is given back.</param>
    public void Charge(long bytes)
    {
        accountant.Charge(MemoryUse.Sessions, bytes);
        Count(bytes);
    }

    /// <summary>Makes all that the connection holds count for this user.</summary>
    /// <param name="account">Null: for nobody, and for good.</param>
    public void MoveTo(SessionAccount? account)
    {
        lock (_lock)
        {
            if (CountsForNobody)
                return;
            _account?.Add(-_countedBytes, connections: -1);
            (_account, _countedBytes, CountsForNobody, IsAdmitted) = (account, Volatile.Read(ref _bytes), account is null, false);
            account?.Add(_countedBytes, connections: 1);
        }
    }

    public void Close() => close?.Invoke();

    private void Count(long change)
    {
        if (Math.Abs(Interlocked.Add(ref _bytes, change) - Volatile.Read(ref _countedBytes)) < StepBytes || _account is null)
            return;
        lock (_lock)
        {
            long bytes = Volatile.Read(ref _bytes);
            _account?.Add(bytes - _countedBytes);
            _countedBytes = bytes;
        }
    }
}
