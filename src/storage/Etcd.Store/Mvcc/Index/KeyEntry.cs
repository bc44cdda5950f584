using System.Runtime.InteropServices;
using Etcd.Foundation;
using Etcd.Store.Backend;
using Etcd.Store.Lease;

namespace Etcd.Store.Mvcc.Index;

/// <summary>What the index knows of one user key: its newest revision, and where older ones are listed.</summary>
/// <remarks>Stored as its 32 bytes inside an <see cref="IndexPage"/>. Older revisions that no compaction has removed yet are
/// in <see cref="KeyHistory"/>; most keys have none.</remarks>
[StructLayout(LayoutKind.Sequential)]
internal struct KeyEntry
{
    /// <summary>Bytes that it takes in a page.</summary>
    public const int Bytes = 32;

    /// <summary>The version and the size of the record share a word, which leaves room for 4 × 10^12 writes to one key.</summary>
    private const int SizeBits = 22;

    /// <summary>Sizes from here on are stored in KiB, rounded down, with this bit set.</summary>
    private const int LargeSize = 1 << (SizeBits - 1);

    private const ulong SizeMask = (1 << SizeBits) - 1;
    private const uint TombstoneBit = 1u << 31;
    private const uint LeaseBit = 1u << 30;
    private const uint HistoryMask = LeaseBit - 1;

    /// <summary>Newest revision, main part.</summary>
    public long ModMain;

    /// <summary>Main part of the revision that created the key; 0 if the newest revision is a deletion.</summary>
    public long CreateMain;

    private ulong _versionAndSize;

    /// <summary>Newest revision, sub part.</summary>
    public int ModSub;

    private uint _bits;

    public readonly Revision Mod => new(ModMain, ModSub);

    /// <summary>Version at the newest revision, from 1; 0 if it is a deletion.</summary>
    public long Version
    {
        readonly get => (long)(_versionAndSize >> SizeBits);
        set
        {
            Invariant.Holds(value >>> (64 - SizeBits) == 0, "a key has more versions than the index can count");
            _versionAndSize = ((ulong)value << SizeBits) | (_versionAndSize & SizeMask);
        }
    }

    /// <summary>The size of the newest revision's record.</summary>
    public int RecordBytes
    {
        readonly get => (int)(_versionAndSize & SizeMask) is var size && size < LargeSize ? size : (size - LargeSize) << 10;
        set => _versionAndSize = (_versionAndSize & ~SizeMask) | (uint)(value < LargeSize ? value : LargeSize + (value >> 10));
    }

    /// <summary>The newest revision is a deletion.</summary>
    public bool IsTombstone
    {
        readonly get => (_bits & TombstoneBit) != 0;
        set => _bits = value ? _bits | TombstoneBit : _bits & ~TombstoneBit;
    }

    /// <summary>The newest revision hangs on a lease; which one is in its record.</summary>
    public bool HasLease
    {
        readonly get => (_bits & LeaseBit) != 0;
        set => _bits = value ? _bits | LeaseBit : _bits & ~LeaseBit;
    }

    /// <summary>Id of the <see cref="KeyHistory"/>; 0 if there are no older revisions.</summary>
    public int History
    {
        readonly get => (int)(_bits & HistoryMask);
        set => _bits = (_bits & ~HistoryMask) | (uint)value;
    }

    /// <summary>1 if the key exists now, 0 if it is deleted.</summary>
    public readonly int Live => IsTombstone ? 0 : 1;

    /// <summary>What the key takes without its <see cref="KeyHistory"/>.</summary>
    public readonly KeySizes OwnSizes(int keyBytes) => new(
        Live, IsTombstone ? 0 : RecordBytes, IsTombstone ? RecordBytes : 0,
        Bytes + IndexPage.SlotBytes + keyBytes + (HasLease ? Lessor.AttachedKeyBytes + keyBytes : 0));
}
