using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Tests.Files;

public sealed class FreeSpaceTests
{
    private const long Btrfs = 0x9123683E;

    [Theory]
    [InlineData(FreeSpace.Ext, true, 50_000 - 4096)]
    [InlineData(FreeSpace.Ext, false, 10)]
    [InlineData(Btrfs, true, 10)]
    public void ReservedBlocks_CountForRootOnExt4Alone(long type, bool isRoot, long blocks) =>
        Assert.Equal(blocks * 4096, new FreeSpace(type, 4096, Blocks: 1_000_000, FreeBlocks: 50_000, AvailableBlocks: 10).BytesFor(isRoot));

    [Fact]
    public void RealDisk_HasSomeRoomAndNoMoreThanItsSize() =>
        Assert.InRange(RealFileSystem.Instance.FreeBytes(Path.GetTempPath()) ?? 0, 1, new DriveInfo(Path.GetTempPath()).TotalSize);
}
