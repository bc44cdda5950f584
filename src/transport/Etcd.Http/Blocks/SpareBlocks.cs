namespace Etcd.Http.Blocks;

/// <summary>The buffers that all connections of the process keep for their next use.</summary>
public static class SpareBlocks
{
    /// <summary>Leaves half of them to the garbage collector. A load that goes on allocates them again.</summary>
    public static void Halve() => Block.DropHalfOfPool();
}
