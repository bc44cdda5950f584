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

    /// <summary>The most that a user may hold, who holds so much at present. A margin is a guess, so it never takes more than half.
    /// </summary>
    public long ShareOf(long held, int tenths = Tenths)
    {
        long left = Math.Clamp(Free, 0, Endless) + held;
        return Math.Max((left - Margin) * tenths / 10, left / 2);
    }
}
