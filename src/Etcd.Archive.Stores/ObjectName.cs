namespace Etcd.Archive.Stores;

internal static class ObjectName
{
    /// <summary>Some names come from headers, which may be damaged. None leads out of the archive or to a store's hidden objects.</summary>
    public static string Checked(string name) =>
        name.Split('/').Any(static part => part.Length == 0 || part[0] == '.' || part.AsSpan().ContainsAny('\\', '\0'))
            ? throw new ArchiveException(
                ArchiveError.Unavailable, $"\"{name}\" is not the name of an object", "look for damage with `etcdutl archive verify`")
            : name;
}
