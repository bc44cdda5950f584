using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace FileSystems;

/// <summary>What a real kernel shows after a sync has failed.</summary>
public sealed class FailedSyncTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(64 << 20)]
    public void DropCache_AfterAFailedSync_LeavesTheFileReadable_AndEqualToTheDisk(int preallocatedBytes)
    {
        const int Bytes = 64 << 10, Places = 32, Distance = 2 << 20;
        using var volume = new Volume("thin");
        using (IFile written = RealFileSystem.Instance.OpenFile(volume.Combine("log"), FileOpenMode.Truncate))
        {
            written.Preallocate(preallocatedBytes);
            written.Sync();
            volume.Fill();
            // Some of these places have no space on the device.
            for (int place = 0; place < Places; place++)
                written.Write(place * Distance, Enumerable.Repeat((byte)'x', Bytes).ToArray());
            Assert.ThrowsAny<IOException>(written.SyncData);
        }
        volume.MakeRoom();
        using IFile file = RealFileSystem.Instance.OpenFile(volume.Combine("log"), FileOpenMode.Read);

        file.DropCache(0, file.Length);

        RealTool.Run("/bin/sh", ["-c", $"dd if={file.Path} iflag=direct bs=1M | cmp - {file.Path}"]).Succeeded();
    }
}
