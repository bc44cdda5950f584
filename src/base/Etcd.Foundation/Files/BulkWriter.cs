namespace Etcd.Foundation.Files;

/// <summary>Writes a large file from start to end, beside a member's own writes. Not thread-safe.</summary>
/// <remarks>A sync of the log waits for all that the disk was given before it, so the disk never gets much at once.</remarks>
/// <param name="finalBytes">See <see cref="IFile.SyncBehind"/>; 0 keeps everything in the cache.</param>
public sealed class BulkWriter(IFile file, long finalBytes)
{
    public const int UnsyncedBytes = 2 << 20;

    /// <summary>Bytes written so far. The last of them are not synced.</summary>
    public long Length { get; private set; }

    /// <exception cref="IOException">The disk refused.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int part = (int)Math.Min(bytes.Length, UnsyncedBytes - (Length % UnsyncedBytes));
            file.Write(Length, bytes[..part]);
            Length += part;
            bytes = bytes[part..];
            if (Length % UnsyncedBytes == 0)
                file.SyncBehind(finalBytes);
        }
    }
}
