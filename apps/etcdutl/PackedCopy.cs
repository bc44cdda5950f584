using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcdutl;

/// <summary>A copy of a database with full pages. It may be much smaller than the pages in use, so a lack of room is never
/// certain.</summary>
internal static class PackedCopy
{
    public static void WarnIfShortOfRoom(IFileSystem files, string path, long inUseBytes, string fix, Logger log)
    {
        if (files.LacksRoom(Path.GetDirectoryName(path)!, inUseBytes, out long free))
            log.Warn("the disk may have no room for the copy", ("free-bytes", free), ("in-use-bytes", inUseBytes), ("fix", fix));
    }
}
