using Etcd.Foundation.Diagnostics;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>Members whose CPU limit is enough for a follower and too low for a leader. Throttling shows as slow syncs.</summary>
public sealed class CpuLimitTests
{
    private const long Low = 50;

    private readonly CpuLimit?[] _limits = [new(Low, 0, 0), new(Low, 0, 0), new(Low, 0, 0)];
    private readonly LoadedCluster _cluster;

    public CpuLimitTests() => _cluster = new LoadedCluster((i, options) => options with { ReadCpuLimit = () => _limits[i] });

    [Fact]
    public void EqualLimits_KeepTheLeader_WhichNamesItsLimit()
    {
        ulong term = _cluster.Term;

        Load(seconds: 20);

        Assert.Equal(term, _cluster.Term);
        Assert.Contains("throttled at its CPU limit of 50m", Assert.Single(_cluster.ListProblems()), StringComparison.Ordinal);
    }

    [Fact]
    public void SlowSyncs_OfTheLastBurst_AreNotBlamedOnTheDisk()
    {
        ulong term = _cluster.Term;
        Load(seconds: 10);

        for (int seconds = 0; seconds < 90; seconds += 5)
        {
            Assert.DoesNotContain(_cluster.ListProblems(), static problem => problem.Contains("slow disk", StringComparison.Ordinal));
            _cluster.Idle(5);
        }

        Assert.Equal(term, _cluster.Term);
    }

    [Theory]
    [InlineData(500L)]
    [InlineData(null)]
    public void HigherLimit_GetsTheLeadershipInOneStep(long? millicores)
    {
        (SimMember larger, ulong term) = (_cluster.Followers[1], _cluster.Term);
        _limits[_cluster.Members.ToList().IndexOf(larger)] = millicores is { } limit ? new CpuLimit(limit, 0, 0) : null;

        Load(seconds: 10);

        Assert.Equal((larger, term + 1), (_cluster.Leader, _cluster.Term));
    }

    [Fact]
    public void HungDisk_OfAThrottledLeader_StillMovesIt()
    {
        Load(seconds: 5);
        SimMember hung = _cluster.Leader;
        hung.Delays.StallDisk(TimeSpan.FromHours(1));

        Load(seconds: 8);

        Assert.NotSame(hung, _cluster.Leader);
    }

    private void Load(int seconds)
    {
        for (int period = 0; period < 10 * seconds; period++)
        {
            foreach ((int i, SimMember machine) in _cluster.Members.Index())
            {
                if (_limits[i] is not { } limit)
                    continue;
                bool isThrottled = machine == _cluster.Leader && limit.Millicores == Low;
                _limits[i] = new CpuLimit(limit.Millicores, limit.Periods + 1, limit.ThrottledPeriods + (isThrottled ? 1 : 0));
                machine.Delays.SlowDisk(TimeSpan.FromMilliseconds(isThrottled ? 150 : 0));
            }
            _cluster.Load(0.1);
        }
    }
}
