using Etcd.Foundation;

namespace Etcd.Store.V2;

/// <summary>Memory that the parts of a v2 store take while it is being saved, about.</summary>
public static class V2Sizes
{
    /// <summary>The saved document is one array, so it has to stay below 2 GB.</summary>
    public const long MaxBytes = 6L << 30;

    // One in the document, and two in the buffer in which the document grows.
    private const long JsonCopies = 3;
    private const long NodeBytes = 640, ShownNodeBytes = 128;

    /// <summary>At most: every directory of the path may be new, and each has its whole path.</summary>
    public static long OfWrite(string path, string value) => (path.AsSpan().Count('/') * Of(path, null)) + OfText(value);

    /// <summary>Its event in the history shows the value as the new one and as the old one.</summary>
    public static long OfRefresh(string path, string value) => 2 * Of(path, value);

    /// <summary>Of the JSON that shows a change.</summary>
    public static long OfAnswer(V2Event change) => OfAnswer(change.Node.Key, change.Node.Value) + OfAnswer(change.PrevNode?.Key, change.PrevNode?.Value);

    internal static long OfAnswer(string? path, string? value) => ShownNodeBytes + GoJson.LengthOf(path) + GoJson.LengthOf(value);

    internal static long Of(V2Node node) => Of(node.Path, node.Value);

    internal static long Of(V2Event? change) => Of(change?.Node) + Of(change?.PrevNode);

    private static long Of(V2NodeView? node) => node is null ? 0 : Of(node.Key, node.Value);

    // The name is in the parent once more.
    private static long Of(string path, string? value) => NodeBytes + (2 * OfText(path)) + OfText(value);

    private static long OfText(ReadOnlySpan<char> text) => ((long)sizeof(char) * text.Length) + (JsonCopies * GoJson.LengthOf(text));
}
