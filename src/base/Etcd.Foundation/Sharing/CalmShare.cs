namespace Etcd.Foundation.Sharing;

/// <summary>What one user held and might hold when it was last well within its share. A large and steady user would otherwise be the
/// first to be rejected when another one runs away. Any thread; it is a guess, so its two figures need not be of one moment.</summary>
public sealed class CalmShare
{
    private long _held, _share;

    /// <summary>Notes a calm moment, or lets the user grow by half of the room that is left, up to the share that it had.</summary>
    /// <param name="share">The share by the rule alone.</param>
    public long Raise(long held, long share, Room room)
    {
        if (held >= share / 10 * Room.Tenths)
            return Math.Max(share, Recall(held, room));
        (_held, _share) = (held, share);
        return share;
    }

    /// <summary>What the user may hold because of its calm time.</summary>
    public long Recall(long held, Room room) => Math.Min(_share, (Math.Min(_held, held) + held + Math.Clamp(room.Free, 0, _share)) / 2);
}
