using System.Buffers;

namespace Etcd.Store.Mvcc;

/// <summary>Arrays with one element per key of an answer. Large ones are not pooled: the pool would round them up and keep one of each
/// size for every thread.</summary>
internal static class ListMemory
{
    private const int MaxPooled = 32 * 1024;

    public static T[] Rent<T>(int length) => length <= MaxPooled ? ArrayPool<T>.Shared.Rent(length) : GC.AllocateUninitializedArray<T>(length);

    public static void Return<T>(T[]? items)
    {
        if (items is { Length: <= MaxPooled })
            ArrayPool<T>.Shared.Return(items);
    }
}
