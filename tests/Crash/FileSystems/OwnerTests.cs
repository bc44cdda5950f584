using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace FileSystems;

public sealed class OwnerTests
{
    [Fact]
    public void OfflineDefragmentation_ByRoot_KeepsTheOwner()
    {
        RealTool.RequireRoot();
        using var data = new TempDirectory();
        string database = Path.Combine(Directory.CreateDirectory(data.Combine("member/snap")).FullName, "db");
        File.WriteAllBytes(database, Golden.ReadGzip("v35-mixed.snapshot.db"));
        var owner = new FileOwner(1234, 1235);
        owner.Take(database);

        RealTool.Run(OurProgram.Native("etcdutl"), ["defrag", $"--data-dir={data.Path}"]).Succeeded();

        Assert.Equal(owner, FileOwner.Of(database));
    }
}
