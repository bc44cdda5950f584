using Etcd.Store.Mvcc;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>Members compare hashes that name the same two revisions, and raise CORRUPT if they differ.</summary>
public sealed class CompactionHashTests
{
    [Theory]
    [InlineData("b", true)]
    [InlineData("z", false)]
    public void HashOfACompaction_IsTheOneBeforeIt_OrIsNotRemembered(string deletedUpTo, bool isRemembered)
    {
        using var fixture = new StoreFixture();
        fixture.Put("a", "1");
        fixture.Put("b", "2");
        fixture.Compact(fixture.Store.CurrentRevision);
        fixture.FinishCompactions();
        fixture.Delete("a", deletedUpTo);
        long revision = fixture.Store.CurrentRevision;
        Assert.Null(fixture.Store.HashKv(revision, out KeyValueHash before));

        fixture.Compact(revision);
        fixture.FinishCompactions();

        Assert.Equal(isRemembered ? [before] : [], fixture.Store.CompactionHashes.Where(hash => hash.Revision == revision));
    }
}
