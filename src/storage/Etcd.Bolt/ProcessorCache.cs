using System.Runtime.Intrinsics.X86;

namespace Etcd.Bolt;

/// <summary>Hints to the processor, which does not read ahead across pages of memory by itself.</summary>
internal static unsafe class ProcessorCache
{
    private const int LineBytes = 64, MostBytes = 4096;

    /// <summary>Asks for the first 4 KiB of some bytes that will be needed soon. No address is read, so any will do.</summary>
    public static void Prefetch(byte* start, long bytes)
    {
        for (int i = 0; Sse.IsSupported && i < Math.Min(bytes, MostBytes); i += LineBytes)
            Sse.Prefetch0(start + i);
    }
}
