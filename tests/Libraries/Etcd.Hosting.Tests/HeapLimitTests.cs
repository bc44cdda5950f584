using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Tests;

/// <summary>How large the heap of a member may be.</summary>
public sealed class HeapLimitTests
{
    [Theory]
    [InlineData(1000)]
    [InlineData(-1)]
    public void Limit_NoServerCanLiveWith_IsRefused(long bytes)
    {
        var refusal = Assert.Throws<BootException>(() => HeapLimit.Apply(new ServerOptions { MemoryLimitBytes = bytes }));
        Assert.Equal($"--memory-limit={bytes} is less than a server needs", refusal.Message);
    }

    [Fact]
    public void EmbeddedMember_WithALimit_BoundsOnlyItself()
    {
        long heap = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var options = new ServerOptions { MemoryLimitBytes = 128 << 20 };
        long allowed = HeapLimit.Apply(options);
        GC.Collect(0);
        Assert.Equal(heap, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        Assert.Equal(96 << 20, allowed);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void NoLimit_GivesAnEmbeddedMemberHalfOfTheHeap(bool ownsProcess, int parts)
    {
        var options = new ServerOptions { OwnsProcess = ownsProcess };
        Assert.Equal(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / parts, HeapLimit.Apply(options));
    }
}
