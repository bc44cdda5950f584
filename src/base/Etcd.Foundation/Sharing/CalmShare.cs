namespace Etcd.Foundation.Sharing;

/// <summary>What one user held and might hold when it was last well within its share. A large and steady user would otherwise be the
/// first to be rejected when another one runs away. Any thread; it is a guess, so its two figures need not be of one moment.</summary>
public sealed class CalmShare
{
    /// <summary>A user who is at its share when the member starts may grow by one part in so many of what is free. It may be the steady
    /// one, and if it is the careless one, each start gives it this much again.</summary>
    private const int PartsAfterStart = 8;

    private long _held = -1, _share;

    /// <summary>Notes a calm moment, or lets the user grow by half of the room that is left, up to the share that it had.</summary>
    /// <param name="share">The share by the rule alone.</param>
    public long Raise(long held, long share, Room room)
    {
        if (held < share / 10 * Room.Tenths)
            (_held, _share) = (held, share);
        else if (_held < 0)
            (_held, _share) = (held, held + (Math.Max(room.Free, 0) / PartsAfterStart));
        return Math.Max(share, Recall(held, room));
    }

    /// <summary>What the user may hold because of its calm time.</summary>
    public long Recall(long held, Room room) => Math.Min(_share, (Math.Min(_held, held) + held + Math.Clamp(room.Free, 0, _share)) / 2);
}
