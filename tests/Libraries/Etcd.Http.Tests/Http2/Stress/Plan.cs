using System.Globalization;

namespace Etcd.Http.Tests.Http2.Stress;

/// <summary>What one request of the stress test asks for. The client writes it into the path, so the server needs no other source.</summary>
/// <param name="Number">Unique in the run; decides the bytes of body and answer, which shows whose they are.</param>
/// <param name="ChunkBytes">Written between two flushes.</param>
/// <param name="TimeoutMilliseconds">After which the server gives up; 0: never.</param>
internal sealed record Plan(int Number, int BodyBytes, int AnswerBytes, int ChunkBytes, int TimeoutMilliseconds)
{
    public string Path => string.Create(CultureInfo.InvariantCulture, $"/{Number}/{BodyBytes}/{AnswerBytes}/{ChunkBytes}/{TimeoutMilliseconds}");

    public static Plan Parse(string path)
    {
        int[] parts = [.. path[1..].Split('/').Select(static part => int.Parse(part, CultureInfo.InvariantCulture))];
        return new Plan(parts[0], parts[1], parts[2], parts[3], parts[4]);
    }

    public static Plan Create(int number, Random random) => new(
        number,
        BodyBytes: random.Next(4) == 0 ? random.Next(40_000) : 0,
        AnswerBytes: random.Next(3) switch { 0 => random.Next(1_500), 1 => random.Next(40_000), _ => random.Next(250_000) },
        ChunkBytes: random.Next(1, 50_000),
        TimeoutMilliseconds: random.Next(3) == 0 ? random.Next(1, 15) : 0);

    /// <summary>Writes the bytes that belong at a position of this request's body or answer.</summary>
    public void Fill(Span<byte> bytes, int position)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = ByteAt(position + i);
    }

    /// <returns>Index of the first byte that does not belong there; negative if all do.</returns>
    public int FindForeign(ReadOnlySpan<byte> bytes, int position)
    {
        for (int i = 0; i < bytes.Length; i++)
        {
            if (bytes[i] != ByteAt(position + i))
                return i;
        }
        return -1;
    }

    private byte ByteAt(int position) => (byte)((Number * 167) + (position * 31) + (position >> 8));
}
