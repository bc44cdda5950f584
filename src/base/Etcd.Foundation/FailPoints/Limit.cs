using System.Runtime.CompilerServices;

namespace Etcd.Foundation.FailPoints;

/// <summary>Marks the size of a batch, buffer or queue on which no result may depend.</summary>
/// <remarks>The simulator (sim/) has its own version of this class, which draws tiny sizes. Its little data then fills them.</remarks>
public static class Limit
{
    /// <param name="usual">The size in every program but the simulator.</param>
    /// <param name="least">The smallest size that the code must work with.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Of(int usual, int least) => Math.Max(usual, least);
}
