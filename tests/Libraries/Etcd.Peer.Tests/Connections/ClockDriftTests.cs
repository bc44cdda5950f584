using Etcd.Peer.Connections;

namespace Etcd.Peer.Tests.Connections;

public sealed class ClockDriftTests
{
    /// <summary>On a busy machine answers take seconds, and members on one machine were said to have different clocks.</summary>
    [Theory]
    [InlineData(0.01, 0.01, null)]
    [InlineData(0, 2.6, null)]
    [InlineData(2.6, 2.6, null)]
    [InlineData(-1.5, 0.2, -1.6)]
    [InlineData(5, 2, 4d)]
    public void Find_TellsOnlyWhatTheAnswersTimeDoesNotExplain(double difference, double roundTrip, double? drift) =>
        Assert.Equal(drift, ClockDrift.Find(TimeSpan.FromSeconds(difference), TimeSpan.FromSeconds(roundTrip))?.TotalSeconds);
}
