namespace Fuzz;

/// <summary>Makes a damaged input out of a good one.</summary>
internal static class Mutation
{
    // Values at which lengths and counters go wrong.
    private static readonly byte[] s_edges = [0, 1, 0x7f, 0x80, 0xff];

    public static byte[] Of(IReadOnlyList<byte[]> samples, Random random)
    {
        var bytes = new List<byte>(samples[random.Next(samples.Count)]);
        for (int changes = random.Next(1, 6); changes > 0; changes--)
        {
            int at = random.Next(bytes.Count + 1), rest = bytes.Count - at;
            switch (random.Next(8))
            {
                case 0 when rest > 0:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1 when rest > 0:
                    bytes[at] = s_edges[random.Next(s_edges.Length)];
                    break;
                case 2 when rest > 0:
                    bytes.RemoveRange(at, random.Next(1, Math.Min(rest, 30) + 1));
                    break;
                case 3:
                    byte[] noise = new byte[random.Next(1, 30)];
                    random.NextBytes(noise);
                    bytes.InsertRange(at, noise);
                    break;
                case 4 when rest > 0: // Said twice.
                    bytes.InsertRange(at, bytes.GetRange(at, random.Next(1, Math.Min(rest, 60) + 1)));
                    break;
                case 5 when random.Next(3) == 0: // Cut off.
                    bytes.RemoveRange(at, rest);
                    break;
                case 6: // Goes on as another one.
                    byte[] other = samples[random.Next(samples.Count)];
                    bytes.AddRange(other.AsSpan(random.Next(other.Length + 1)));
                    break;
                default:
                    if (rest > 0)
                        bytes[at] = (byte)random.Next(256);
                    break;
            }
        }
        return [.. bytes];
    }
}
