using System.IO.Compression;

namespace Etcd.Foundation;

/// <summary>Writes zstd frames at the fastest level, because compression may cost little of a member's processor time.</summary>
public static class Zstd
{
    private const int FastestLevel = 1, SkimmingLevel = -50, WindowOfTheLevel = 0;

    public static int MostBytesFor(int plainBytes) => checked((int)ZstandardEncoder.GetMaxCompressedLength(plainBytes));

    /// <param name="frame">Has at least <see cref="MostBytesFor"/> the plain bytes.</param>
    /// <param name="isEncrypted">Only the runs of zeros between encrypted records can shrink, and a quicker search finds those.</param>
    /// <returns>Bytes written.</returns>
    public static int Compress(ReadOnlySpan<byte> plain, Span<byte> frame, bool isEncrypted = false) =>
        ZstandardEncoder.TryCompress(plain, frame, out int written, isEncrypted ? SkimmingLevel : FastestLevel, WindowOfTheLevel)
            ? written
            : throw new ArgumentException("the buffer is too small for the frame", nameof(frame));
}
