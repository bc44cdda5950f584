using System.Formats.Tar;
using System.IO.Compression;
using Etcd.TestKit;

namespace Etcdutl.Tests.Recover;

/// <summary>The files of a golden set, without the megabytes of zeros that end each log and database.</summary>
internal static class SmallGolden
{
    private const int UsedBytes = 128 << 10;

    /// <returns>By path below the set's folder.</returns>
    public static Dictionary<string, byte[]> Read(string set)
    {
        using var gzip = new GZipStream(File.OpenRead(Path.Combine(Golden.Root, set + ".tar.gz")), CompressionMode.Decompress);
        using var tar = new TarReader(gzip);
        Dictionary<string, byte[]> files = [];
        while (tar.GetNextEntry() is { } entry)
        {
            if (entry.DataStream is not { } data)
                continue;
            byte[] content = new byte[Math.Min(entry.Length, UsedBytes)];
            data.ReadExactly(content);
            files[entry.Name[(set.Length + 1)..]] = content;
        }
        return files;
    }
}
