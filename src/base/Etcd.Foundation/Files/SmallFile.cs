namespace Etcd.Foundation.Files;

/// <summary>Reads a file that should be small, and may turn out to be a pipe or a device without an end.</summary>
public static class SmallFile
{
    /// <returns>One byte more than <paramref name="maxBytes"/> if the file is too long.</returns>
    public static byte[] Read(string path, int maxBytes, out bool isPipe)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] buffer = new byte[maxBytes + 1];
        isPipe = !file.CanSeek;
        return buffer[..file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)];
    }
}
