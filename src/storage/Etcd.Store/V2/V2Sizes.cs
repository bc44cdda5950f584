using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Store.V2;

/// <summary>What a part of a v2 store takes, about.</summary>
/// <param name="MemoryBytes">While the store is being saved.</param>
/// <param name="DocumentBytes">In the saved document, at most.</param>
public readonly record struct V2Size(long MemoryBytes, long DocumentBytes)
{
    public static V2Size operator +(V2Size x, V2Size y) => new(x.MemoryBytes + y.MemoryBytes, x.DocumentBytes + y.DocumentBytes);

    public static V2Size operator -(V2Size x, V2Size y) => new(x.MemoryBytes - y.MemoryBytes, x.DocumentBytes - y.DocumentBytes);
}

/// <summary>Sizes of the parts of a v2 store.</summary>
public static class V2Sizes
{
    /// <summary>The saved document is one field of a message, so it has to stay below 2 GiB.</summary>
    public const long MaxDocumentBytes = 2_000_000_000;

    private const long NodeBytes = 320, SavedNodeBytes = 160, ShownNodeBytes = 128, ReferenceBytes = 64;

    /// <summary>At most: every directory of the path may be new, and each has its whole path. The document shows the value in the
    /// tree and in the history.</summary>
    public static V2Size OfWrite(string path, string value)
    {
        V2Size node = Of(path, 0, 0), text = Of("", Encoding.UTF8.GetByteCount(value), GoJson.LengthOf(value));
        int nodes = path.AsSpan().Count('/');
        return new V2Size((nodes * node.MemoryBytes) + text.MemoryBytes, (nodes * node.DocumentBytes) + (2 * text.DocumentBytes));
    }

    /// <summary>Of the JSON that shows a change.</summary>
    public static long OfAnswer(V2Event change) =>
        OfAnswer(change.Node.Key, change.Node.Text) + OfAnswer(change.PrevNode?.Key, change.PrevNode?.Text);

    internal static long OfAnswer(string? path, V2Text? value) => ShownNodeBytes + GoJson.LengthOf(path) + (value?.JsonBytes ?? 0);

    internal static V2Size Of(V2Node node) => Of(node.Path, node.Value.Utf8.Length, node.Value.JsonBytes);

    /// <summary>As if it shared nothing with the tree or with other events.</summary>
    internal static V2Size Of(V2Event? change) => Of(change?.Node) + Of(change?.PrevNode);

    internal static V2Size Of(V2NodeView? node) =>
        node is null ? default : Of(node.Key, node.Text?.Utf8.Length ?? 0, node.Text?.JsonBytes ?? 0);

    /// <summary>The memory of <see cref="Of(V2NodeView)"/>, without a large value.</summary>
    internal static long WithoutLargeValue(V2NodeView node) => (node.Text is { IsLarge: true } ? Of(node.Key, 0, 0) : Of(node)).MemoryBytes;

    // The name is in the parent once more. While the store is saved, its JSON is in memory, except that of large values.
    private static V2Size Of(string path, int valueBytes, long valueJsonBytes)
    {
        long json = SavedNodeBytes + (2 * GoJson.LengthOf(path));
        long memory = NodeBytes + (2L * sizeof(char) * path.Length) + valueBytes;
        return new V2Size(memory + json + (valueBytes >= V2Text.LargeBytes ? ReferenceBytes : valueJsonBytes), json + valueJsonBytes);
    }
}
