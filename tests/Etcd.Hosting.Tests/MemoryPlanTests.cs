using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Tests;

/// <summary>How the memory that the server may use is shared.</summary>
public sealed class MemoryPlanTests
{
    [Theory]
    [InlineData(1000)]
    [InlineData(-1)]
    public void Limit_NoServerCanLiveWith_IsRefused(long bytes)
    {
        var refusal = Assert.Throws<BootException>(() => MemoryPlan.Apply(new ServerOptions { MemoryLimitBytes = bytes }));
        Assert.Equal($"--memory-limit={bytes} is less than a server needs", refusal.Message);
    }

    [Fact]
    public void EmbeddedMember_WithALimit_BoundsOnlyItself()
    {
        long heap = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var options = new ServerOptions { MemoryLimitBytes = 128 << 20 };
        MemoryPlan.Apply(options);
        GC.Collect(0);
        Assert.Equal(heap, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        Assert.Equal((48 << 20, 24 << 20), (options.Member.MaxDataBytes, options.Member.LogBudget()));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 4)]
    public void NoLimit_GivesTheDataAPartOfTheHeap(bool ownsProcess, int parts)
    {
        var options = new ServerOptions { OwnsProcess = ownsProcess };
        MemoryPlan.Apply(options);
        Assert.Equal(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / parts, options.Member.MaxDataBytes);
    }
}
