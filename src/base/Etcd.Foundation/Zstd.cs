using System.IO.Compression;

namespace Etcd.Foundation;

/// <summary>The values are zstd's levels. All are low, because compression may cost little of a member's processor time.</summary>
public enum ZstdEffort
{
    /// <summary>Finds long runs, such as the zeros between encrypted records.</summary>
    Runs = -50,

    /// <summary>Finds what is repeated.</summary>
    Repeats = -1,

    /// <summary>Also gives frequent bytes shorter codes. That can halve text, and takes up to five times as long.</summary>
    Codes = 1,
}

/// <summary>Writes zstd frames.</summary>
public static class Zstd
{
    private const int WindowOfTheLevel = 0;

    public static int MostBytesFor(int plainBytes) => checked((int)ZstandardEncoder.GetMaxCompressedLength(plainBytes));

    /// <param name="frame">Has at least <see cref="MostBytesFor"/> the plain bytes.</param>
    /// <returns>Bytes written.</returns>
    public static int Compress(ReadOnlySpan<byte> plain, Span<byte> frame, ZstdEffort effort = ZstdEffort.Codes) =>
        ZstandardEncoder.TryCompress(plain, frame, out int written, (int)effort, WindowOfTheLevel)
            ? written
            : throw new ArgumentException("the buffer is too small for the frame", nameof(frame));
}
