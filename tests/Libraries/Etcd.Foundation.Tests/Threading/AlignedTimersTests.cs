using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Tests.Threading;

public sealed class AlignedTimersTests
{
    [Theory]
    [InlineData(1000, 7000, 1000)]
    [InlineData(1000, 7003, 997)]
    [InlineData(1000, 6998, 1002)]
    [InlineData(5000, 7400, 4600)]
    [InlineData(1500, 7400, 1600)]
    [InlineData(250, 7400, 350)]
    [InlineData(100, 7403, 100)]
    [InlineData(0, 7403, 0)]
    [InlineData(-1, 7403, -1)]
    public void Delay_EndsAtTheNearestPointOfItsGrid(int intervalMs, long elapsedMs, int expectedMs) =>
        Assert.Equal(TimeSpan.FromMilliseconds(expectedMs), AlignedTimers.FindDelay(TimeSpan.FromMilliseconds(intervalMs), elapsedMs));
}
