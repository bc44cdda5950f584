using Etcd.Foundation.Logging;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Loop;

public sealed class RaftLoggerTests
{
    private readonly LogLines _log = new();

    private IEnumerable<string> Lines => _log.Heads.Select(static head => $"{head.Level} {head.Message}");

    [Theory]
    [InlineData(0, 0xb, "raft.node: a elected leader b at term 3")]
    [InlineData(0xb, 0, "raft.node: a lost leader b at term 3")]
    [InlineData(0xb, 0xc, "raft.node: a changed leader from b to c at term 3")]
    [InlineData(0xb, 0xb, null)]
    public void LeaderChanged_SpeaksAsGoDoes(ulong before, ulong now, string? line)
    {
        NewLogger(LogLevel.Info).LeaderChanged(before, now, term: 3);
        Assert.Equal(line is null ? [] : [$"Info {line}"], Lines);
    }

    [Fact]
    public void Write_LevelIsNotWanted_RaftDoesNotFormatTheLine()
    {
        RaftLogger logger = NewLogger(LogLevel.Warn);
        Assert.False(logger.IsEnabled(RaftLogLevel.Info));
        Assert.True(logger.IsEnabled(RaftLogLevel.Warning));
        logger.Write(RaftLogLevel.Error, "x");
        Assert.Equal(["Error x"], Lines);
    }

    private RaftLogger NewLogger(LogLevel minimum) => new(0xa, new Logger(_log, minimum, TimeProvider.System));
}
