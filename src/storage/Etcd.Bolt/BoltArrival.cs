using System.Runtime.InteropServices;
using Etcd.Bolt.Checksums;
using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Foundation.Files;

namespace Etcd.Bolt;

/// <summary>Takes the checksums and the free pages of a database from its bytes, while they are on their way to the disk. Not
/// thread-safe.</summary>
/// <param name="checksumPath">As <see cref="BoltOptions.ChecksumPath"/> of the open that follows.</param>
/// <param name="hasBlankFreePages">The bytes come from a <see cref="BoltSnapshot"/>. In a copy by bbolt, a free page looks as it did
/// when it was in use.</param>
public sealed class BoltArrival(IFileSystem files, string? checksumPath, bool hasBlankFreePages)
{
    private const int BlockBytes = BlockSums.BlockBytes;

    private readonly ChecksumFile? _checksums = checksumPath is null ? null : new ChecksumFile(files, checksumPath);
    private readonly byte[] _begunBlock = new byte[BlockBytes];
    private PageBitmap? _unused = hasBlankFreePages ? new() : null;
    private Meta? _meta;
    private ulong _nextPage = PageId.FirstData;
    private long _length;
    private int _begunBytes;

    /// <summary>Takes the next bytes of the file.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int taken = _begunBytes > 0 || bytes.Length < BlockBytes ? Gather(bytes) : AddBlocks(bytes[..^(bytes.Length % BlockBytes)]);
            bytes = bytes[taken..];
        }
    }

    /// <returns>Null if the bytes were not exactly one state of a database. The open then finds out what they are.</returns>
    public KnownPages? Finish() =>
        _meta is { } meta && meta.SizeBytes == _length ? new KnownPages(meta.TransactionId, _unused, _checksums) : null;

    private int Gather(ReadOnlySpan<byte> bytes)
    {
        int taken = Math.Min(bytes.Length, BlockBytes - _begunBytes);
        bytes[..taken].CopyTo(_begunBlock.AsSpan(_begunBytes));
        _begunBytes = (_begunBytes + taken) % BlockBytes;
        if (_begunBytes == 0)
            AddBlocks(_begunBlock);
        return taken;
    }

    private unsafe int AddBlocks(ReadOnlySpan<byte> blocks)
    {
        if (_length == 0 && Meta.Read(blocks, out Meta first) is null)
            _meta = first;
        fixed (byte* start = blocks)
            _checksums?.Note(_length / BlockBytes, start, blocks.Length / BlockBytes);
        if (_meta is { } meta)
            FindFreePages(blocks, meta.PageSizeBytes);
        _length += blocks.Length;
        return blocks.Length;
    }

    private void FindFreePages(ReadOnlySpan<byte> blocks, int pageSizeBytes)
    {
        while (_unused is not null && ((long)_nextPage * pageSizeBytes) - _length is var at && at < blocks.Length)
        {
            PageHeader header = MemoryMarshal.Read<PageHeader>(blocks[(int)at..]);
            if (header == default)
                _unused.Add(_nextPage);
            else if (header.Id != _nextPage)
                _unused = null;
            _nextPage += 1UL + header.Overflow;
        }
    }
}
