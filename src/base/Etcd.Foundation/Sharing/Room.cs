namespace Etcd.Foundation.Sharing;

/// <summary>What is left of a resource, and the one rule by which users share it (docs/operate/sharing.md#the-rule).</summary>
/// <param name="Free">What can be taken before the resource is full for everybody.</param>
/// <param name="Margin">The part of that which is probably needed soon.</param>
public readonly record struct Room(long Free, long Margin = 0)
{
    /// <summary>How many tenths of what the others leave a user may hold.</summary>
    public const int Tenths = 9;

    /// <summary>One part in so many of a resource is margin, so that a second careless user does not take nearly all the rest.</summary>
    public const int SpareParts = 20;

    /// <summary>More than any resource has, and little enough to add to.</summary>
    private const long Endless = 1L << 56;

    /// <summary>What has been taken and does not show in <see cref="Free"/> yet, such as writes that are not committed.</summary>
    public long Unseen { get; init; }

    /// <summary>A margin is a guess, so a user may always have one part in so many of what the others leave.</summary>
    public int LeastParts { get; init; } = 2;

    /// <summary>The room for one user. What is unseen counts as taken as far as it can be that user's, and otherwise as margin.</summary>
    public Room SeenBy(long held)
    {
        long own = Math.Min(Unseen, 2 * held);
        return this with { Free = Free - own, Margin = Margin + Unseen - own, Unseen = 0 };
    }

    /// <summary>The most that a user may hold, who holds so much at present.</summary>
    public long ShareOf(long held, int tenths = Tenths)
    {
        long left = Math.Clamp(Free, 0, Endless) + held;
        return Math.Max((left - Margin) * tenths / 10, left / LeastParts);
    }
}
