using Etcd.Server.Boot;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Boot;

public sealed class ReplacementTests
{
    [Fact]
    public void RemovedMember_WithAnArchive_IsToldToKeepItsDataAfterARestore()
    {
        using var store = new MemoryObjectStore();
        var plain = new MemberOptions();
        MemberOptions archived = plain with { Archive = plain.Archive with { Store = store } };

        Assert.DoesNotContain("recover --copy", Replacement.OfRemoved(plain, 1, []).Fix, StringComparison.Ordinal);
        Assert.Contains("recover --copy", Replacement.OfRemoved(archived, 1, []).Fix, StringComparison.Ordinal);
    }
}
