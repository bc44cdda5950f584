using System.Text;

namespace Etcd.Benchmarks.Load;

/// <summary>Values that compress to about half, and do not repeat within a compressor's window. Taking one costs no time.</summary>
internal static class RandomText
{
    private const int PoolBytes = 64 << 20;

    private static readonly byte[] s_pool = MakePool();

    public static ReadOnlyMemory<byte> Take(int bytes) => s_pool.AsMemory(Random.Shared.Next(PoolBytes - bytes), bytes);

    private static byte[] MakePool()
    {
        byte[] random = new byte[PoolBytes / 2];
        Random.Shared.NextBytes(random);
        return Encoding.ASCII.GetBytes(Convert.ToHexString(random));
    }
}
