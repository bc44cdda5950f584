using System.Buffers;

namespace Etcd.Archive.Stores;

internal static class ObjectName
{
    // On Windows these include the colon, with which a name could choose a drive.
    private static readonly SearchValues<char> s_forbidden = SearchValues.Create(['\\', .. Path.GetInvalidFileNameChars()]);

    /// <summary>Some names come from headers, which may be damaged. None leads out of the archive or to a store's hidden objects.</summary>
    public static string Checked(string name) =>
        name.Split('/').Any(static part => part.Length == 0 || part[0] == '.' || part.AsSpan().ContainsAny(s_forbidden))
            ? throw new ArchiveException(
                ArchiveError.Unavailable, $"\"{name}\" is not the name of an object", "look for damage with `etcdutl archive verify`")
            : name;
}
