using Etcd.Foundation.Files;
using Etcd.Server.Boot;
using Etcd.Store.AtRest;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Boot;

public sealed class InterruptedRestoreTests
{
    [Fact]
    public void Draft_InAnEmptyDataDirectory_BeginsNoEmptyCluster()
    {
        using var folder = new TempDirectory();
        Directory.CreateDirectory(folder.Combine(MemberLayout.RestoreDraft));
        var options = new MemberOptions { DataDirectory = folder.Path };

        BootException rejection = Assert.Throws<BootException>(() => Preflight.CheckAccess(RealFileSystem.Instance, options));

        Assert.EndsWith("was interrupted", rejection.Message, StringComparison.Ordinal);
        Preflight.CheckAccess(RealFileSystem.Instance, options with { JoinExisting = true });
    }
}
