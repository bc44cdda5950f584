namespace Etcd.Protocol.Space;

public sealed partial class Sizes
{
    /// <summary>Live bytes and history together, by which rows are ranked.</summary>
    public long Bytes => LiveBytes + HistoryBytes;

    public static Sizes operator -(Sizes whole, Sizes part) => new()
    {
        Keys = whole.Keys - part.Keys,
        LiveBytes = whole.LiveBytes - part.LiveBytes,
        HistoryBytes = whole.HistoryBytes - part.HistoryBytes,
    };
}
