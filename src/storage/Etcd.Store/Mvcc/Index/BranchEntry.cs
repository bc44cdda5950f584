using System.Runtime.InteropServices;

namespace Etcd.Store.Mvcc.Index;

/// <summary>What a branch of the index stores for one child: its page, and the sum of all keys below it.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct BranchEntry(int child, in KeySizes sizes)
{
    public const int Bytes = 32;

    public readonly int Child = child;
    public readonly int Keys = (int)sizes.Keys;
    private readonly long _liveBytes = sizes.LiveBytes, _historyBytes = sizes.HistoryBytes, _memoryBytes = sizes.MemoryBytes;

    public KeySizes Sizes => new(Keys, _liveBytes, _historyBytes, _memoryBytes);
}
