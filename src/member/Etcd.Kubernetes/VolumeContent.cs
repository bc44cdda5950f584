using System.Globalization;

namespace Etcd.Kubernetes;

/// <summary>What a pod without a member tells the others about its volume: it is empty or damaged, or where the log of its copied
/// data ends (docs/formats/joining.md#pods).</summary>
internal sealed record VolumeContent(ulong ClusterId, ulong Term, ulong Index)
{
    public static VolumeContent Empty { get; } = new(0, 0, 0);

    /// <summary>Data with which no member can start, such as a copy whose log is older than its database.</summary>
    public static VolumeContent Damaged { get; } = new(0, 0, 1);

    /// <returns>Null for an unknown text.</returns>
    public static VolumeContent? Parse(string? text) => text?.Split(' ') switch
    {
        ["empty"] => Empty,
        ["damaged"] => Damaged,
        ["copy", var cluster, var term, var index] when (Number(cluster), Number(term), Number(index)) is ({ } id, { } t, { } i) =>
            new(id, t, i),
        _ => null,
    };

    public override string ToString() => this == Empty ? "empty" : this == Damaged ? "damaged" : $"copy {ClusterId:x} {Term:x} {Index:x}";

    /// <summary>Whether a cluster that begins with this content loses nothing that was committed on the other volume. This is Raft's rule
    /// for votes.</summary>
    /// <param name="winsTie">Makes sure that only one of two equal copies begins a cluster.</param>
    public bool Covers(VolumeContent? other, bool winsTie) => other == Empty
        || (other?.ClusterId == ClusterId && (Term, Index).CompareTo((other.Term, other.Index)) >= (winsTie ? 0 : 1));

    private static ulong? Number(string hex) =>
        ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong number) ? number : null;
}
