namespace Etcd.Store.V2;

/// <summary>Memory that the parts of a v2 store take while it is being saved, about.</summary>
public static class V2Sizes
{
    /// <summary>The saved document is one array, so it has to stay below 2 GB.</summary>
    public const long MaxBytes = 6L << 30;

    // Two in the store, one in the document, and two in the buffer in which the document grows.
    private const long CharBytes = 5;
    private const long NodeBytes = 640;

    /// <summary>At most: every directory of the path may be new, and each has its whole path.</summary>
    public static long OfWrite(string path, string value) => (path.AsSpan().Count('/') * Of(path, null)) + (CharBytes * value.Length);

    /// <summary>Of the JSON that shows the nodes.</summary>
    internal static long OfAnswer(IEnumerable<V2Node> nodes) => nodes.Sum(Of) / CharBytes;

    internal static long Of(V2Node node) => Of(node.Path, node.Value);

    internal static long Of(V2Event? change) => Of(change?.Node) + Of(change?.PrevNode);

    private static long Of(V2NodeView? node) => node is null ? 0 : Of(node.Key, node.Value);

    // The name is in the parent once more.
    private static long Of(string path, string? value) => NodeBytes + (CharBytes * ((2L * path.Length) + (value?.Length ?? 0)));
}
