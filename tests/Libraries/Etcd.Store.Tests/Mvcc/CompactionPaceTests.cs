using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Backend;

namespace Etcd.Store.Tests.Mvcc;

public sealed class CompactionPaceTests
{
    [Fact]
    public void Batch_OfLargeValues_EndsEarly_AndTheNextGoesOn()
    {
        using var fixture = new StoreFixture();
        for (int i = 0; i < 12; i++)
            fixture.Put("a", new string('v', 1 << 20));
        fixture.Compact(fixture.Store.CurrentRevision);
        Assert.True(fixture.Store.CompactionStep());
        Assert.False(fixture.Store.CompactionStep());
        Assert.Single(fixture.Backend.Records());
    }

    [Theory]
    [InlineData(MvccOptions.DefaultBatchLimit, 0, 6)]
    [InlineData(MvccOptions.DefaultBatchLimit, 1200, 2)]
    [InlineData(900, 1200, 7)]
    public void Batches_GrowWithThePutsBetweenThem_UnlessALimitIsSet(int limit, int putsBetween, int expectedBatches)
    {
        using var fixture = new StoreFixture(options: new MvccOptions { CompactionBatchLimit = limit });
        void Write(int puts)
        {
            for (int i = 0; i < puts; i++)
                fixture.Put("a", "v");
        }

        Write(5500);
        fixture.Compact(fixture.Store.CurrentRevision);
        int batches = 1;
        for (; fixture.Store.CompactionStep(); batches++)
            Write(putsBetween);
        Assert.Equal(expectedBatches, batches);
    }
}
