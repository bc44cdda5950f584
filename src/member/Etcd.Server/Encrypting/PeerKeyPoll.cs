using Etcd.Foundation.Health;

namespace Etcd.Server.Encrypting;

/// <summary>Asks the other members for their keys, one round at a time: regularly, and before doctor reports a difference.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PeerKeyPoll(MemberParts member, PeerKeys peers, KeyRotation rotation)
{
    private readonly Lock _lock = new();
    private Task _round = Task.CompletedTask;
    private long? _refreshedAt;

    public Task AskAsync()
    {
        lock (_lock)
            return _round = _round.IsCompleted ? RunRoundAsync() : _round;
    }

    /// <summary>Asks again if a member differed, because it may have restarted with the right key since the last round.</summary>
    public Task RefreshAsync()
    {
        if (!peers.Mismatches.Any() && !peers.WithOtherRecoveryKey.Any())
            return Task.CompletedTask;
        lock (_lock)
        {
            if (_refreshedAt is { } last && member.Clock.GetElapsedTime(last) < HealthChecks.RefreshPause)
                return _round;
            _refreshedAt = member.Clock.GetTimestamp();
            return AskAsync();
        }
    }

    private async Task RunRoundAsync()
    {
        ulong self = member.Booted.MemberId;
        if (await peers.AskAsync(member.Booted.Rooms.Cluster.Current.Members.Where(other => other.Id != self), member.Stopping))
            _ = rotation.CheckKeyAsync();
    }
}
